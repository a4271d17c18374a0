import { existsSync } from 'node:fs'
import { createInformer } from '../../../../../api/client/reflector.ts'
import type { ClientFactory } from '../../../../../api/client/site-switch.ts'
import { ApiError, isReason } from '../../../../../api/object/api-error.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { RunningNode, Started } from '../../../../framework/feature.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { edgeReportCall } from '../model/peer-rpc.ts'
import { upgradeBlocked } from '../model/warnings.ts'
import { type Context, upgradeIn } from '../rollout/context.ts'
import { type ThisNode, upgraderOptionsOf, viewOf } from '../rollout/this-node.ts'
import { Upgrader } from '../rollout/upgrader.ts'
import { type Upgrade, upgrades } from '../shared/kind.ts'
import { isOnTrial } from '../switch/process.ts'

interface Needs extends ThisNode {
  assignment: NodeAssignment
  mesh: NodeMesh & { uplink: { peer: PeerKey | undefined } }
  siteClient: ClientFactory
  running: RunningNode
  log: Logger
}

/** An edge node's part in a rollout. It verifies the release as a full peer does. */
export async function start(node: Needs): Promise<Started> {
  // During a trial, the supervisor owns the node's upgrade state.
  if (isOnTrial) return {}
  const log = node.log.child('upgrade')
  const client = node.siteClient('system:skein:upgrade')
  const refs: ResourceRef[] = [upgrades, configmaps, nodes]
  const informers = new Map(refs.map((ref) => [ref, createInformer(client, ref, { log })]))
  const view = viewOf(informers)
  const upgrader = upgraderOf(node, { client, view, log })
  const reconciler = new Reconciler({
    async reconcile() {
      for (const informer of informers.values()) await informer.synced()
      if (upgradeIn(view) === undefined && !existsSync(node.directory.upgrade)) return
      return upgrader.reconcile().catch((error) => {
        if (isReason(error, 'Conflict')) return 1000
        throw error
      })
    },
    failed: ({ message }) => log.warn('a step failed; trying again', { error: message }),
    retry: { firstMs: 2000, maxMs: 10 * 60_000 },
    delaysWakeAfterFailure: true,
  })
  const wake = () => reconciler.wake()
  informers.get(upgrades)!.addHandler({
    added: wake,
    deleted: wake,
    // An administrator's change does not wait for a back-off.
    updated: (before, after) =>
      (before as Upgrade).metadata.generation === (after as Upgrade).metadata.generation
        ? wake()
        : void reconciler.runNow(),
  })
  wake()
  return {
    warnings() {
      const report = upgradeIn(view)?.status?.nodes?.[node.assignment.nodeName]
      return report?.phase === 'Blocked' ? [upgradeBlocked(report.message)] : []
    },
    async stop() {
      void reconciler.stop()
      for (const informer of informers.values()) informer.stop()
    },
  }
}

function upgraderOf(node: Needs, context: Pick<Context, 'client' | 'view' | 'log'>): Upgrader {
  const {
    mesh,
    cluster: { membership },
  } = node
  return new Upgrader({
    ...context,
    self: node.assignment.nodeName,
    // Only the leader's decisions depend on the generation, the roles and the feature level.
    logGeneration: 0,
    members: () =>
      membership.nodes.map(({ name, role }) => ({ name, isEdge: role === 'edge', role: 'learner', isLinked: true })),
    holdLevel() {},
    health: () => node.running.status(),
    nowMs: () => mesh.clock.nowMs(),
    ...upgraderOptionsOf(node),
    async sendReport(report, resourceVersion) {
      const { peer } = mesh.uplink
      if (peer === undefined) throw new ApiError(503, 'ServiceUnavailable', 'no full peer is reachable')
      const { isConflict } = await edgeReportCall.ask(mesh.tunnels, peer, { report, resourceVersion })
      if (isConflict) throw new ApiError(409, 'Conflict', 'the Upgrade has changed')
    },
  })
}
