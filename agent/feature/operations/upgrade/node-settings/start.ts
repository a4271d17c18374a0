import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../../cluster/cluster.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import type { Feature, RunningNode, Started } from '../../../../framework/feature.ts'
import { standbyObstacle } from '../../../sites/sites/index.ts'
import { membersOf } from '../rollout/context.ts'
import { changeSettings } from './change.ts'
import { settingsIn, type Turn } from './desired.ts'
import { Rollout } from './rollout.ts'
import { changeSettingsCall, settingsRolloutCall } from './rpc.ts'
import { flagRules, scopes, scopeText } from './settings.ts'
import { type NodeNeeds, startOnThisNode } from './this-node.ts'

interface Needs extends NodeNeeds {
  assignment: NodeAssignment
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  running: RunningNode
  features: readonly Feature[]
  log: Logger
}

export async function start(node: Needs): Promise<Started> {
  const { localApi, running, features } = node
  const [self, view] = [node.assignment.nodeName, localApi.registry.view()]
  const client = localApi.client('system:skein:node-settings')
  const shared = { self, view, client, members: () => membersOf(node), nowMs: () => node.mesh.consensus.clock.nowMs() }
  const rollout = new Rollout(shared)
  const context = {
    ...shared,
    standbyObstacle: () => standbyObstacle(self, view, running.admin),
    health: () => running.status(),
    confirmTurn: (turn: Turn) => rollout.confirmTurn(turn),
    log: node.log.child('node-settings'),
  }
  const { runnables, admin, wake } = await startOnThisNode(node, context, () => rollout.reconcile())
  const unlisten = [configmaps, nodes].map((ref) => localApi.registry.cache.of(resourcePrefix(ref)).listen(wake))
  const rules = flagRules(features.flatMap(({ flags }) => flags ?? []))
  return {
    runnables,
    async stop() {
      for (const stop of unlisten) stop()
    },
    warnings: () => rollout.warnings(),
    admin: [
      ...admin,
      handle(changeSettingsCall, (change) => changeSettings(client, change, rules, rollout.progress())),
      handle(settingsRolloutCall, async () => {
        const { lines } = settingsIn(view)
        const settings = scopes.flatMap(
          (scope) => lines[scope]?.map(({ target, ...line }) => ({ scope: scopeText(scope, target), ...line })) ?? [],
        )
        return { settings, nodes: rollout.progress() }
      }),
    ],
  }
}
