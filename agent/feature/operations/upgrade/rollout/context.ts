import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import { votersOf } from '../../../../../mesh/raft/configuration.ts'
import type { OpenCluster } from '../../../../cluster/cluster.ts'
import { isWindowOpen } from '../../../../framework/bulk/windows.ts'
import { configMapIn, settingsName, upgradeSchema } from '../model/settings.ts'
import { goalOf } from '../plan/goal.ts'
import type { NodeFacts } from '../plan/order.ts'
import { type NodeReport, type Upgrade, upgradeName, upgrades } from '../shared/kind.ts'
import type { Health } from '../switch/health.ts'

/** The cluster as this node sees it. */
export interface Context {
  self: string
  client: Client
  /** Changes with each restore or recovery. */
  logGeneration: number
  /** This node's copy of the state, which may be stale. */
  view: StoredObjects
  members(): (Pick<NodeFacts, 'name' | 'role' | 'isEdge'> & { isLinked: boolean })[]
  /** Why the site's other servers could not take over from this one now. Absent on an edge node. */
  standbyObstacle?(ignoresWorkloads?: boolean): Promise<string | undefined>
  health(): Promise<Health>
  nowMs(): number
  log: Logger
}

export function membersOf({
  mesh: { links, consensus },
  cluster,
}: {
  mesh: Mesh
  cluster: OpenCluster
}): ReturnType<Context['members']> {
  const { configuration, leader } = consensus.status
  const voters = votersOf(configuration)
  const linked = new Set(links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : [])))
  return cluster.membership.nodes.map(({ key, name, role }) => ({
    name,
    isEdge: role === 'edge',
    role: key === leader ? 'leader' : voters.includes(key) ? 'voter' : 'learner',
    isLinked: key === links.self || linked.has(key),
  }))
}

export const upgradeIn = (view: StoredObjects): Upgrade | undefined =>
  view.get(upgrades, '', upgradeName)?.object as Upgrade | undefined

/** Whether the spec has changed since `upgrade` was read. */
export function isOutdated(view: StoredObjects, { metadata }: Upgrade): boolean {
  const now = upgradeIn(view)?.metadata
  return now?.uid !== metadata.uid || now?.generation !== metadata.generation
}

/** Linearizable, so it needs quorum. */
export async function readUpgrade(client: Client): Promise<Upgrade | undefined> {
  return await client.resource(upgrades).get(upgradeName).catch(ignoreNotFound)
}

/** With a resourceVersion, the write conflicts if the Upgrade has changed since. */
export async function writeReport(
  client: Client,
  node: string,
  report: NodeReport,
  resourceVersion?: string,
): Promise<void> {
  const patch = { metadata: resourceVersion ? { resourceVersion } : {}, status: { nodes: { [node]: report } } }
  await client.resource(upgrades).patch(upgradeName, patch, { type: 'merge' }, 'status')
}

export function nodeFacts(
  { view, members }: Pick<Context, 'view' | 'members'>,
  upgrade?: Upgrade,
): (NodeFacts & { version?: string; receivedBytes?: number })[] {
  const goal = upgrade && goalOf(upgrade)
  return members().map(({ name, role, isEdge, isLinked }) => {
    const node = view.get(nodes, '', name)?.object as Node | undefined
    const ready = node?.status?.conditions?.find(({ type }) => type === 'Ready')?.status
    const report = upgrade?.status?.nodes?.[name]
    return {
      ...(report?.goal === goal ? report : {}),
      name,
      role,
      isEdge,
      site: siteOf(node) ?? name,
      target: node?.status?.nodeInfo?.architecture === 'arm64' ? 'linux-arm64' : 'linux-x64',
      // A node that reports NotReady is online, and may need the rollback most. A voter's link fails sooner than its Lease.
      isOnline: (ready === 'True' || ready === 'False') && (role === 'learner' || isLinked),
    }
  })
}

/** If the windows cannot be parsed, all sites are closed. */
export function openSites({ view, nowMs }: Pick<Context, 'view' | 'nowMs'>): (site: string) => boolean {
  const { values, problems } = upgradeSchema.inspect({ windows: configMapIn(view, settingsName)?.data?.windows })
  return (site) => problems.length === 0 && isWindowOpen(values.windows ?? [], site, nowMs())
}
