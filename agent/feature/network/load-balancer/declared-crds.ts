import type { DeclaredCrds } from '../../../framework/state/declaration.ts'
import { advertisementsRef, poolsRef } from './controller/kinds.ts'

export const poolCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [poolsRef, advertisementsRef],
  load: () => import('./controller/crds.ts'),
  installedBy: 'Their first object, or the first BGP peer',
}
