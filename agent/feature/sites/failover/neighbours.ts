import type { Client } from '../../../../api/client/client.ts'
import type { ClientFactory } from '../../../../api/client/site-switch.ts'
import { silentEdgesAnnotation } from '../../../../api/object/edge-node.ts'
import { silentNeighboursAnnotation, siteOf } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { readPrivateFile, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { PeerKey, Role } from '../../../../mesh/link/links.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { hostOf } from '../../../../mesh/swarm/endpoint.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import { type KnownNeighbours, parseNeighbours, updateNeighbours } from './known-neighbours.ts'
import { NeighbourMonitor } from './neighbour-monitor.ts'
import { NeighbourWatch } from './neighbour-watch.ts'
import { ReportWriter } from './report-writer.ts'
import type { NeighbourStatus } from './rpc.ts'

export interface NeighbourSources {
  options: { disablesWorker?: boolean }
  assignment: NodeAssignment
  directory: DataDirectory
  mesh: NodeMesh
  cluster: ClusterView
  siteClient: ClientFactory
  log: Logger
}

interface Neighbours {
  monitors: ReadonlyMap<Role, NeighbourMonitor>
  status(): NeighbourStatus[]
  warnings(): Warning[]
  stop(): Promise<void>
}

const annotations: Record<Role, string> = { peer: silentNeighboursAnnotation, edge: silentEdgesAnnotation }

export interface Gives {
  /** Watches the full peers on this node's network. */
  neighbours: NeighbourMonitor
  /** Includes edge nodes. */
  neighbourStatus(): NeighbourStatus[]
}

export async function start(node: NeighbourSources & { neighbourWatch: NeighbourWatch }): Promise<Started<Gives>> {
  const { monitors, status, warnings, stop } = await watchNeighbours(node, [
    node.neighbourWatch,
    new NeighbourWatch('edge'),
  ])
  return { gives: { neighbours: monitors.get('peer')!, neighbourStatus: status }, warnings, stop }
}

/** Reports silent neighbours. Each role has its own monitor, so an edge node is never the witness against a full peer. */
export async function watchNeighbours(node: NeighbourSources, ofRoles: readonly NeighbourWatch[]): Promise<Neighbours> {
  const log = node.log.child('failover')
  const client = node.siteClient(`system:node:${node.assignment.nodeName}`)
  const isPeer = ofRoles.some(({ role }) => role === 'peer')
  const watches = ofRoles.map((watch) => {
    const { role } = watch
    const writer = new ReportWriter(client, node.assignment.nodeName, log, annotations[role])
    // An edge node may not read its Site.
    const witnesses = async () => (isPeer ? witnessesOf(client, siteOf(writer.node)) : [])
    return {
      role,
      writer,
      monitor: new NeighbourMonitor({ watch, witnesses, report: (silent) => writer.set(silent), log }),
    }
  })
  const monitors = new Map(watches.map(({ role, monitor }) => [role, monitor]))
  // A node without a worker may share its host, and may lack the permission to probe.
  const unfollow = node.options.disablesWorker ? undefined : await followNeighbours(node, monitors, log)
  return {
    monitors,
    status: () => watches.flatMap(({ monitor }) => monitor.status),
    warnings: () => watches.map(({ monitor }) => monitor.warnings).find((some) => some.length > 0) ?? [],
    async stop() {
      for (const { writer } of watches) writer.stop()
      await Promise.all([unfollow?.(), ...watches.map(({ monitor }) => monitor.stop())])
    },
  }
}

/** The neighbours are saved, because a restarted agent cannot learn them from a link that is down. */
async function followNeighbours(
  { mesh, cluster, directory }: NeighbourSources,
  monitors: Neighbours['monitors'],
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
  const addressesOf = (peer: PeerKey) => membership.node(peer) && membership.addresses(peer).udp.map(hostOf)
  const changed = () => {
    const links = mesh.links.status([...monitors.keys()])
    const updated = updateNeighbours(known, links, addressesOf)
    if (!Bun.deepEquals(updated, known)) saver.wake()
    known = updated
    for (const [role, monitor] of monitors)
      monitor.set(
        mesh.links.status([role]).flatMap(({ peer, state, isIdle }) => {
          const [name, address] = [mesh.nameOf(peer), known[peer]]
          // A link that nobody redials counts as connected again, which must not withdraw a report.
          const isGivenUp =
            role === 'edge' && isIdle && monitor.status.some((one) => one.name === name && one.state === 'silent')
          return name && address ? { name, address, isLinked: state === 'connected' && !isGivenUp } : []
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
    return (await client.resource(sites).get(site, { resourceVersion: '0' })).spec?.arpTargets ?? []
  } catch {
    // The Site or its CRD may be absent. The gateway and the other neighbours are still witnesses.
    return []
  }
}
