import { createInformer } from '../../../../../api/client/reflector.ts'
import type { ClientFactory } from '../../../../../api/client/site-switch.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { RunningNode, Started } from '../../../../framework/feature.ts'
import { viewOf } from '../rollout/this-node.ts'
import { type NodeNeeds, startOnThisNode } from './this-node.ts'

interface Needs extends NodeNeeds {
  assignment: NodeAssignment
  siteClient: ClientFactory
  running: RunningNode
  log: Logger
}

/** An edge node only reports and tries its settings. The leader gives it the turn. */
export async function start(node: Needs): Promise<Started> {
  const [self, log] = [node.assignment.nodeName, node.log.child('node-settings')]
  const client = node.siteClient('system:skein:node-settings')
  const refs: ResourceRef[] = [configmaps, nodes]
  const informers = new Map(refs.map((ref) => [ref, createInformer(client, ref, { log })]))
  const view = viewOf(informers)
  // Until the ConfigMaps are known, the node must not conclude that it has no settings.
  let isSynced = false
  const { runnables, admin, wake } = await startOnThisNode(node, {
    self,
    client,
    view: { list: view.list, get: (...key) => (isSynced ? view.get(...key) : undefined) },
    members: () => [{ name: self, isEdge: true, role: 'learner', isLinked: true }],
    health: () => node.running.status(),
    nowMs: () => node.mesh.clock.nowMs(),
    confirmTurn: async () => true,
    log,
  })
  for (const informer of informers.values()) informer.addHandler({ added: wake, updated: wake, deleted: wake })
  Promise.all([...informers.values()].map((informer) => informer.synced())).then(
    () => {
      isSynced = true
      wake()
    },
    // The informers were stopped.
    () => {},
  )
  return {
    runnables,
    admin,
    async stop() {
      for (const informer of informers.values()) informer.stop()
    },
  }
}
