import type { KubernetesObject } from '../../../../api/object/object.ts'
import { boundSiteLabel, boundSiteOf, siteLabel, siteOf } from '../../../../api/object/site.ts'
import { nameOf } from '../../../control/object/meta.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { SiteSummary } from './summary.ts'
import { bindingWarning } from './warnings.ts'

export const namespacesBoundTo = (site: string, namespaces: readonly KubernetesObject[]): string[] =>
  namespaces.flatMap((namespace) => (boundSiteOf(namespace) === site ? nameOf(namespace) : [])).sort()

export function bindingWarnings(namespaces: readonly KubernetesObject[], sites: readonly SiteSummary[]): Warning[] {
  const withNodes = new Set(sites.flatMap(({ name, nodes }) => (nodes.length > 0 ? name : [])))
  return namespaces.flatMap((namespace) => {
    const [name, site] = [nameOf(namespace), siteOf(namespace)]
    if (site === undefined || sites.length === 0) return []
    if (boundSiteOf(namespace) === undefined)
      return bindingWarning(
        name,
        `is not protected, because an earlier release stored its label ${siteLabel}: remove that label, or confirm it with kubectl label namespace ${name} ${boundSiteLabel}=${site}`,
      )
    return withNodes.has(site)
      ? []
      : bindingWarning(name, `belongs to the site ${site}, which has no node to run its pods`)
  })
}
