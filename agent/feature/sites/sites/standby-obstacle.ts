import type { StoredObjects } from '../../../../api/object/object-check.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import type { RunningNode } from '../../../framework/feature.ts'
import { namespacesBoundTo } from './bindings.ts'
import { serverCount } from './check/readiness.ts'
import { checkSitesCall } from './rpc.ts'

/**
 * Why this server should not stop now. Undefined if its standby can serve, or if there is no standby to wait for.
 * @param ignoresWorkloads Only a missing server or vote counts, which no tenant can cause.
 */
export async function standbyObstacle(
  self: string,
  view: StoredObjects,
  admin: RunningNode['admin'],
  ignoresWorkloads = false,
): Promise<string | undefined> {
  const site = siteOf(view.get(nodes, '', self)?.object)
  if (!site || namespacesBoundTo(site, view.list(namespaces)).length === 0) return undefined
  if (serverCount(site, view.list(nodes)) < 2) return undefined
  try {
    const [report] = (await admin.call(checkSitesCall, { name: site })) ?? []
    if (!report) return 'the standby cannot be checked, because the feature sites is not running'
    const gap = report.standby?.find(
      ({ node, subject, isPermanent }) =>
        node === self && !isPermanent && (!ignoresWorkloads || subject === `site ${site}`),
    )
    return gap && `the standby is not ready (${gap.subject}: ${gap.text})`
  } catch (error) {
    return `the standby cannot be checked: ${(error as Error).message}`
  }
}
