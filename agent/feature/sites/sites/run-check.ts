import type { Client } from '../../../../api/client/client.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import * as refs from '../../../../api/schema/generated/resources.ts'
import { failoverConfigMap, failoverSettings } from '../../../control/controller/node/failover-settings.ts'
import { nameOf, uidOf } from '../../../control/object/meta.ts'
import { isActive } from '../../../control/object/pod.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import { readSites, siteNamed } from './admin.ts'
import { checkCut } from './check/cut.ts'
import type { ClusterFacts } from './check/facts.ts'
import type { SiteReport } from './check/finding.ts'
import { checkNodeFailure } from './check/node-failure.ts'

/** Checks one site or all, from this node's own copy of the state. */
export async function runCheck(
  client: Client,
  voters: readonly string[],
  { name, namespace }: { name?: string; namespace?: string },
): Promise<SiteReport[]> {
  const list = async <T extends KubernetesObject>(ref: ResourceRef<T>, within?: string): Promise<T[]> =>
    (await client.resource(ref, within).list({ resourceVersion: '0' })).items
  const { summaries, nodes } = await readSites(client, voters)
  const settings = (await list(refs.configmaps, settingsNamespace)).find((one) => nameOf(one) === failoverConfigMap)
  const configurations = [
    ...(await list(refs.mutatingwebhookconfigurations)),
    ...(await list(refs.validatingwebhookconfigurations)),
  ]
  const facts: ClusterFacts = {
    nodes,
    namespaces: new Map((await list(refs.namespaces)).map((one) => [nameOf(one), one])),
    pods: (await list(refs.pods)).filter((pod) => isActive(pod) && pod.spec?.nodeName),
    replicaSets: new Map((await list(refs.replicasets)).map((one) => [uidOf(one), one])),
    slices: await list(refs.endpointslices),
    webhooks: configurations.flatMap(({ webhooks }) => webhooks ?? []),
    voters,
    isFailoverEnabled: failoverSettings(settings).isEnabled,
    onlyNamespace: namespace,
  }
  if (namespace !== undefined && !facts.namespaces.has(namespace)) {
    throw new AdminRefusal(`there is no namespace ${namespace}: see kubectl get namespaces`)
  }
  const reports: SiteReport[] = []
  for (const site of name === undefined ? summaries : [siteNamed(summaries, name)]) {
    reports.push({ site: site.name, cut: checkCut(site, facts), nodeFailure: checkNodeFailure(site, facts) })
    // Many sites must not block the node's event loop.
    await new Promise((resolve) => setImmediate(resolve))
  }
  return reports
}
