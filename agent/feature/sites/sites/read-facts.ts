import type { Client } from '../../../../api/client/client.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { boundSiteOf, siteOf } from '../../../../api/object/site.ts'
import { holdersOf, replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import * as refs from '../../../../api/schema/generated/resources.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import { failoverConfigMap, failoverSettings } from '../../../control/controller/node/failover-settings.ts'
import { keyOf, nameOf, uidOf } from '../../../control/object/meta.ts'
import { isActive } from '../../../control/object/pod.ts'
import { volumeHandleOf } from '../../../control/object/replicated-volume.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { HolderReports } from '../../data/volumes/index.ts'
import { readSites } from './admin.ts'
import { namespacesBoundTo } from './bindings.ts'
import type { ClusterFacts, Storage } from './check/facts.ts'
import type { CheckedLog } from './check/peer-rpc.ts'
import { isReady } from './check/readiness.ts'
import { serversOf } from './check/scenario.ts'
import type { SiteSummary } from './summary.ts'

export interface Sources {
  client: Client
  voters(): string[]
  holders: HolderReports
  siteLogOn(node: string): Promise<CheckedLog | null>
  nowMs(): number
}

interface Scope {
  namespace?: string
  /** Reads only what `standbyGaps` needs for this site, so that a regular check does not decode the pods of the whole fleet. */
  site?: string
}

/** From this node's own copy of the state, so it works without quorum. `withResponses` adds what only other nodes know. */
export async function readFacts(
  { client, voters, nowMs }: Sources,
  { namespace, site }: Scope,
): Promise<{ facts: ClusterFacts; summaries: SiteSummary[] }> {
  const list = async <T extends KubernetesObject>(
    ref: ResourceRef<T>,
    within?: string,
    fieldSelector?: string,
  ): Promise<T[]> => (await client.resource(ref, within).list({ resourceVersion: '0', fieldSelector })).items
  const byName = async <T extends KubernetesObject>(ref: ResourceRef<T>): Promise<Map<string | undefined, T>> =>
    new Map((await list(ref)).map((one) => [nameOf(one), one]))
  const namespaces = new Map((await list(refs.namespaces)).map((one) => [nameOf(one), one]))
  if (namespace !== undefined && !namespaces.has(namespace))
    throw new AdminRefusal(`there is no namespace ${namespace}: see kubectl get namespaces`)
  const { summaries, nodes, stored } = await readSites(client, voters())
  const listBound = async <T extends KubernetesObject>(ref: ResourceRef<T>, within?: string): Promise<T[]> => {
    const names = site ? namespacesBoundTo(site, [...namespaces.values()]) : [within]
    return (await Promise.all(names.map((name) => list(ref, name)))).flat()
  }
  const selectors = site
    ? nodes.filter((node) => siteOf(node) === site).map((node) => `spec.nodeName=${nameOf(node)}`)
    : [undefined]
  const pods = (await Promise.all(selectors.map((selector) => list(refs.pods, undefined, selector)))).flat()
  const settings = (await list(refs.configmaps, settingsNamespace, `metadata.name=${failoverConfigMap}`))[0]
  const configurations = [
    ...(await list(refs.mutatingwebhookconfigurations)),
    ...(await list(refs.validatingwebhookconfigurations)),
  ]
  const persistent = await byName(refs.persistentvolumes)
  const replicated = persistent.values().some(volumeHandleOf) ? await byName(replicatedVolumes) : undefined
  const storage = (await listBound(refs.persistentvolumeclaims)).map((claim): [string, Storage] => {
    const bound = persistent.get(claim.spec?.volumeName)
    const volume = replicated?.get(volumeHandleOf(bound))
    return [keyOf(claim), { claim, bound, volume: volume && { ...volume, reports: [] } }]
  })
  const facts: ClusterFacts = {
    nodes,
    namespaces,
    // The Job that installs a HelmChart is Skein's own, and not one of the site's applications.
    pods: pods.filter(
      (pod) => isActive(pod) && pod.spec?.nodeName && !pod.metadata?.labels?.['helmcharts.helm.cattle.io/chart'],
    ),
    replicaSets: new Map((await listBound(refs.replicasets)).map((one) => [uidOf(one), one])),
    slices: site ? [] : await list(refs.endpointslices),
    webhooks: configurations.flatMap(({ webhooks }) => webhooks ?? []),
    voters: voters(),
    failover: failoverSettings(settings),
    storage: new Map(storage),
    cronJobs: await listBound(refs.cronjobs, namespace),
    leases: site ? [] : await list(refs.leases),
    services: site ? [] : await list(refs.services, namespace),
    siteSpecs: new Map(stored.entries().map(([name, { spec }]) => [name, spec])),
    siteLogs: new Map(),
    nowMs: nowMs(),
    onlyNamespace: namespace,
  }
  return { facts, summaries }
}

const responseMs = 5000

/** Asks the site's servers about their replicas and their site log. A silent server counts as having neither. */
export async function withResponses(sources: Sources, facts: ClusterFacts, site: string): Promise<ClusterFacts> {
  const servers = serversOf(site, facts).filter(isReady).map(nameOf)
  const replicas = [...facts.storage.values()].flatMap(({ volume }) =>
    volume ? holdersOf(volume.status).slice(1) : [],
  )
  const isBound = facts.namespaces.values().some((namespace) => boundSiteOf(namespace) === site)
  const ask = <T>(nodes: string[], request: (node: string) => Promise<T>): Promise<(T | undefined)[]> =>
    Promise.all(nodes.map((node) => within(responseMs, request(node), () => new Error('late')).catch(() => undefined)))
  const [logs, held] = await Promise.all([
    ask(isBound ? servers : [], sources.siteLogOn),
    ask(
      servers.filter((node) => replicas.includes(node)),
      async (node) => sources.holders.ask(node),
    ),
  ])
  const log = logs.find((status) => status?.site === site && status.leader)
  const reports = Map.groupBy(
    held.flatMap((some) => some ?? []),
    ({ volume }) => volume,
  )
  const storage = facts.storage
    .entries()
    .map(([key, { volume, ...rest }]): [string, Storage] => [
      key,
      { ...rest, volume: volume && { ...volume, reports: reports.get(nameOf(volume)) ?? [] } },
    ])
  const guards = new Map(servers.map((name, index) => [name, logs[index]?.guard]))
  return { ...facts, guards, storage: new Map(storage), siteLogs: new Map(log ? [[site, log]] : []) }
}
