import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import type { Declaration, DeclaredCrds } from '../../../framework/state/declaration.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'

export const siteDeploymentCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [siteDeployments],
  load: () => import('./definition.ts'),
}

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./validation.ts')).inspectSiteDeployment(object as unknown as SiteDeployment, exists)
  return [siteDeploymentCrds, { resources: [siteDeployments], matches: () => true, inspect }]
}
