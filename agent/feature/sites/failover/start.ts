import type { Client } from '../../../../api/client/client.ts'
import type { ClientFactory } from '../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { siteOf, verdictOf } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { readPrivateFile, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { hostOf } from '../../../../mesh/swarm/endpoint.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import type { Mesh } from '../../../cluster/mesh.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { type KnownNeighbours, parseNeighbours, updateNeighbours } from './known-neighbours.ts'
import { NeighbourMonitor } from './neighbour-monitor.ts'
import { ReportWriter } from './report-writer.ts'
import { failoverStatusCall, setFailoverCall } from './rpc.ts'

interface Needs {
  assignment: NodeAssignment
  directory: DataDirectory
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  siteClient: ClientFactory
  networkAccess: NetworkAccess
  log: Logger
}

export async function start(node: Needs): Promise<Started> {
  const log = node.log.child('failover')
  const { nodeName } = node.assignment
  const client = node.siteClient(`system:node:${nodeName}`)
  const writer = new ReportWriter(client, nodeName, log)
  const monitor = new NeighbourMonitor({
    witnesses: () => witnessesOf(client, siteOf(writer.node)),
    report: (silent) => writer.set(silent),
    log,
  })
  const unfollow = await followNeighbours(node, monitor, log)
  node.mesh.hasOutlived = (name, contactMs) => monitor.hasOutlived(name, contactMs)
  const admin = () => import('./admin.ts')
  return {
    async stop() {
      writer.stop()
      await Promise.all([unfollow(), monitor.stop()])
    },
    warnings: () => monitor.warnings,
    metrics: () => [
      ...['linked', 'probing', 'silent'].map((state) => {
        const count = monitor.status.filter((neighbour) => neighbour.state === state).length
        return gauge('skein_failover_neighbours', 'Neighbours that this node watches.', count, { state })
      }),
      ...['dead', 'cut-off', 'lost'].map((verdict) => {
        const count = node.networkAccess.nodes().filter((one) => verdictOf(one) === verdict).length
        return gauge('skein_failover_nodes', 'Nodes that are dead, cut off or lost.', count, { verdict })
      }),
    ],
    admin: [
      handle(failoverStatusCall, async () => (await admin()).failoverStatus(client, monitor.status)),
      handle(setFailoverCall, async (change) =>
        (await admin()).setFailover(node.localApi.client('system:skein:failover'), change),
      ),
    ],
  }
}

/** The neighbours are saved, because a restarted agent cannot learn them from a link that is down. */
async function followNeighbours(
  { mesh, cluster, directory }: Needs,
  monitor: NeighbourMonitor,
  log: Logger,
): Promise<() => Promise<void>> {
  const { membership } = cluster
  let known: KnownNeighbours = {}
  try {
    known = parseNeighbours((await readPrivateFile(directory.neighbours)) ?? '{}')
  } catch (error) {
    log.warn('the saved neighbours could not be read, and are learned again', { error: String(error) })
  }
  const saver = new Reconciler({
    reconcile: () => writePrivateFile(directory.neighbours, JSON.stringify(known)),
    failed: ({ message }) => log.warn('the neighbours could not be saved; trying again', { error: message }),
    retry: { firstMs: 10_000, maxMs: 600_000 },
  })
  const addressesOf = (peer: PeerKey) => (membership.member(peer) ? membership.addresses(peer).udp.map(hostOf) : [])
  const changed = () => {
    const links = mesh.links.status()
    const updated = updateNeighbours(known, links, addressesOf)
    if (!Bun.deepEquals(updated, known)) saver.wake()
    known = updated
    monitor.set(
      links.flatMap(({ peer, state }) => {
        const [name, address] = [mesh.nameOf(peer), known[peer]]
        return name && address ? { name, address, isLinked: state === 'connected' } : []
      }),
    )
  }
  const subscriptions = [mesh.links.onChange(changed), membership.onChange(changed)]
  changed()
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe()
    return saver.stop()
  }
}

async function witnessesOf(client: Client, site: string | undefined): Promise<string[]> {
  if (site === undefined) return []
  try {
    return (await client.resource(sites).get(site, { resourceVersion: '0' })).spec?.witnesses ?? []
  } catch {
    // The Site or its CRD may be absent. The gateway and the other neighbours are still witnesses.
    return []
  }
}
