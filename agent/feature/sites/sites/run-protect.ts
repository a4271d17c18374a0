import { ApiError, ignoreNotFound } from '../../../../api/object/api-error.ts'
import { bindingLabels, boundSiteOf, protectLabel } from '../../../../api/object/site.ts'
import { protectedClassName, replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import { ingresses, namespaces, storageclasses } from '../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { modeOfClass } from '../../../control/object/replicated-volume.ts'
import { AdminRefusal, type AdminRegistry, type RequestOf } from '../../../framework/admin-rpc.ts'
import { announcedStores, volumeScheduleCall } from '../../data/backup/index.ts'
import { siteNamed } from './admin.ts'
import type { ClusterFacts } from './check/facts.ts'
import { checkSite } from './check/report.ts'
import { convertAll } from './protect/conversions.ts'
import { remainderOf } from './protect/outcome.ts'
import { planProtection, siteFor } from './protect/plan.ts'
import type { Protection, protectCall } from './protect/rpc.ts'
import { readFacts, type Sources, withResponses } from './read-facts.ts'
import { addressChange, hasAllNodes, isExposed } from './site-admission/binding-rules.ts'

type Admin = Pick<AdminRegistry, 'call'>

export async function protect(
  sources: Sources,
  { admin, log }: { admin: Admin; log: Logger },
  request: RequestOf<typeof protectCall>,
  dryRun: boolean,
): Promise<Protection> {
  const { client } = sources
  const { namespace } = request
  // This read is linearizable, so the local reads below include the steps that an earlier call has made.
  const storageClass = await client.resource(storageclasses).get(protectedClassName).catch(ignoreNotFound).catch(refuse)
  const { facts, summaries } = await readFacts(sources, { namespace })
  const summary = siteNamed(summaries, siteFor(namespace, request.site, facts))
  const site = summary.name
  if (!storageClass || !modeOfClass(storageClass))
    throw new AdminRefusal(
      `the StorageClass ${protectedClassName} is missing or has another provisioner: create it with the provisioner of the class copied`,
    )
  const { after, policies, ...plan } = planProtection(
    namespace,
    site,
    storageClass,
    await withResponses(sources, facts, site),
    request.keepsFolders,
  )
  if (!boundSiteOf(facts.namespaces.get(namespace))) {
    plan.notes.push('A protected namespace prevents renaming the site.')
    const { items } = await client.resource(ingresses, namespace).list({ resourceVersion: '0' })
    if (isExposed(items, facts.services) && !hasAllNodes(site, facts.nodes))
      plan.notes.push(`Once the namespace is protected, ${addressChange(site)}.`)
    const labels = { ...bindingLabels(site), [protectLabel]: null }
    await client
      .resource(namespaces)
      .patch(namespace, { metadata: { labels } }, { type: 'merge', dryRun })
      .catch(refuse)
  }
  for (const [name, policy] of policies)
    await client.resource(replicatedVolumes).patch(name, { spec: { policy } }, { type: 'merge', dryRun }).catch(refuse)
  for (const name of dryRun ? [] : plan.mirrors) {
    // The volume's primary does the rest, whether or not this node and the command keep running.
    const spec = { prefersMirror: true }
    await client.resource(replicatedVolumes).patch(name, { spec }, { type: 'merge' }).catch(refuse)
  }
  plan.notes.push(await backupNote(admin, facts))
  const report = checkSite(summary, after)
  const remainder = remainderOf(report)
  plan.unprotected.push(...remainder.unprotected)
  if (plan.awaited.length === 0) plan.awaited = remainder.awaited
  if (!dryRun) void convertAll(plan.conversions, admin, log)
  return { namespace, site, ...plan, report }
}

function refuse(error: unknown): never {
  throw error instanceof ApiError ? new AdminRefusal(error.message) : error
}

async function backupNote(admin: Admin, { nodes }: ClusterFacts): Promise<string> {
  if (nodes.every((node) => announcedStores(node).length === 0))
    return 'There are no backups, because the cluster has no destination: see skein backup.'
  const schedule = await admin.call(volumeScheduleCall, {})
  if (!schedule) return 'The state of volume backups is unknown: see skein status.'
  return schedule.enabled === false
    ? 'Volume backups are turned off: run skein backup schedule --volumes.'
    : 'Protected volumes are backed up with each scheduled cluster backup.'
}
