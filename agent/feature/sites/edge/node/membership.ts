import { rm } from 'node:fs/promises'
import { msUntilNextTick } from '../../../../../mesh/clock/interval-boundary.ts'
import type { Role } from '../../../../../mesh/link/links.ts'
import { maxRendezvous, writeKnownPeers } from '../../../../../mesh/node/known-peers.ts'
import { writeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../../cluster/cluster.ts'
import { NodeRemovedError } from '../../../../cluster/leave.ts'
import type { RunningNode, Started } from '../../../../framework/feature.ts'
import { gauge } from '../../../../framework/metrics.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { heartbeatMs } from '../protocol/messages.ts'
import { linkServicesHandler } from '../protocol/rpc.ts'
import { edgeCutOff } from '../protocol/warnings.ts'
import type { EdgeMesh, EdgeMeshSources } from './edge-mesh.ts'

interface Needs extends EdgeMeshSources {
  mesh: EdgeMesh
  running: RunningNode
  ended(error: Error): void
}

/** Links the members of the roster, stores the roster, sends the heartbeats, and stops a node that was removed. */
export async function start(node: Needs): Promise<Started<{ cluster: ClusterView }>> {
  const { mesh, roster, running } = node
  const { uplink } = mesh
  const log = node.log.child('edge')
  const saver = rosterSaver(node)
  const link = () => {
    uplink.review()
    // Edge nodes first, so that a former peer is never linked in its old role.
    mesh.setEdges(othersOf(node, 'edge'))
    mesh.setPeers(othersOf(node, 'peer'))
    saver.wake()
  }
  const heartbeats = new Reconciler({
    reconcile() {
      uplink.beat()
      return msUntilNextTick(heartbeatMs)
    },
    failed: ({ message }) => log.warn('no heartbeat was sent; trying again', { error: message }),
    retry: heartbeatMs,
  })
  const warningCodes = new Reconciler({
    async reconcile() {
      const { parts, warnings = [] } = await running.status()
      const hasStarted = parts.every(({ state }) => state !== 'starting')
      const codes = hasStarted && uplink.hasQuorum ? warnings.map(({ code }) => code) : []
      mesh.warningCodes = [...new Set(codes)].sort()
      return msUntilNextTick(4 * heartbeatMs)
    },
    failed: ({ message }) => log.warn('the warnings were not collected; trying again', { error: message }),
    retry: 4 * heartbeatMs,
  })
  const uplinkName = () => mesh.nameOf(uplink.peer ?? '') ?? null
  const subscriptions = [
    roster.onChange(link),
    mesh.onChange(() => saver.wake()),
    uplink.onChange(() => log.info('the uplink has changed', { peer: uplinkName() ?? 'none' })),
  ]
  link()
  return {
    gives: { cluster: { membership: roster } },
    runnables: [
      { runsOn: 'every-node', reconciler: heartbeats, firstDelayMs: heartbeatMs },
      { runsOn: 'every-node', reconciler: warningCodes, firstDelayMs: heartbeatMs },
      { runsOn: 'every-node', reconciler: saver },
    ],
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe()
      if (roster.node(mesh.links.self) === undefined) await rm(node.directory.apiCache, { force: true })
    },
    status: () => ({ edge: { uplink: uplinkName(), hasQuorum: uplink.hasQuorum } }),
    admin: [linkServicesHandler(mesh)],
    warnings: () => (uplink.hasQuorum ? [] : [edgeCutOff()]),
    metrics: () => [
      gauge(
        'skein_edge_uplink_up',
        'Whether this edge node reaches a full peer that has quorum.',
        Number(uplink.hasQuorum),
      ),
    ],
  }
}

function othersOf({ roster, mesh }: Needs, role: Role) {
  const others = roster.nodes.filter((member) => member.role === role && member.key !== mesh.links.self)
  return new Map(others.map(({ key }) => [key, roster.addresses(key)]))
}

function rosterSaver(node: Needs): Reconciler {
  const { mesh, roster, directory, assignment, log } = node
  let saved = { roster: roster.current, rendezvous: mesh.remembered.rendezvous.join() }
  return new Reconciler({
    async reconcile() {
      if (roster.node(mesh.links.self) === undefined) {
        await writeAssignment(directory.assignment, { ...assignment, removed: 'gone' })
        return node.ended(new NodeRemovedError())
      }
      const rendezvous = [...new Set([...mesh.swarm.rendezvous, ...mesh.remembered.rendezvous])].slice(0, maxRendezvous)
      const next = { roster: roster.current, rendezvous: rendezvous.join() }
      if (next.roster === saved.roster && next.rendezvous === saved.rendezvous) return
      const peers = othersOf(node, 'peer')
      await roster.save()
      await writeKnownPeers(directory.peers, { peers, rendezvous })
      saved = next
    },
    failed: ({ message }) => log.warn('the list of members was not saved; trying again', { error: message }),
    retry: { firstMs: 1000, maxMs: 60_000 },
  })
}
