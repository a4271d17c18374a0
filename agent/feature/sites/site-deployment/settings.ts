import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import { type SiteDeployment, siteDeployments } from './shared/kind.ts'

export function settingsChecks(): ObjectCheck[] {
  const inspect: ObjectCheck['inspect'] = async (object, exists) =>
    (await import('./validation.ts')).inspectSiteDeployment(object as unknown as SiteDeployment, exists)
  return [{ resources: [siteDeployments], matches: () => true, inspect }]
}
