import { sites } from '../../../../api/object/site-kind.ts'
import type { Declaration, DeclaredCrds } from '../../../framework/state/declaration.ts'

export const siteCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [sites],
  load: () => import('./crd.ts'),
}

export const state = (): Declaration[] => [siteCrds]
