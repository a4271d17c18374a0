import { sites } from '../../../../api/object/site-kind.ts'
import { siteLogLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { type Declaration, type DeclaredCrds, levelUse } from '../../../framework/state/declaration.ts'

export const siteCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [sites],
  load: () => import('./crd.ts'),
}

export const bindingUse = levelUse(siteLogLevel, 'a bound namespace')

export const state = (): Declaration[] => [siteCrds, bindingUse]
