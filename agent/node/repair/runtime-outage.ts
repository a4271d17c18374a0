import type { Client } from '../../../api/client/client.ts'
import type { SiteSwitch } from '../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import { isReason } from '../../../api/object/api-error.ts'
import { workerDisabledReason } from '../../../api/object/capabilities.ts'
import { timestamp } from '../../../api/object/time.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Node, NodeCondition } from '../../../api/schema/generated/types/core-v1.ts'
import type { NodeMesh } from '../../../mesh/node/index.ts'
import type { ClusterView } from '../../cluster/cluster.ts'
import type { ComponentSources } from '../../cluster/component-options.ts'
import type { RunningNode, Started } from '../../framework/feature.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import { NodeLease } from '../../worker/node/node-lease.ts'
import { nodeWithoutRuntime } from './warnings.ts'

interface Needs extends ComponentSources {
  mesh: NodeMesh
  cluster: ClusterView
  running: RunningNode
  siteSwitch: SiteSwitch
  /** Absent on an edge node. */
  localApi?: LocalApi
}

interface Outage {
  reason: string
  message: string
}

const failureReason = 'FeatureFailed'
const disabled: Outage = {
  reason: workerDisabledReason,
  message: 'this node runs no pods, because of --disable-worker',
}
const heartbeatMs = 5000
const maxMessageLength = 500

const readyOf = (node: Node): NodeCondition | undefined => node.status?.conditions?.find(({ type }) => type === 'Ready')

/**
 * While the worker is disabled or cannot start, sends its heartbeat and marks the Node as not ready, with the cause. The cluster would otherwise
 * take the node for unreachable, and leave it out of upgrades.
 */
export async function start({
  options: { disablesWorker },
  mesh,
  cluster,
  running,
  siteSwitch,
  localApi,
  assignment: { nodeName },
  log,
}: Needs): Promise<Started> {
  const client = siteSwitch.client(`system:node:${nodeName}`)
  const isRenewalPaused = () => localApi?.registry.cache.leases.isPausedFor(nodeName) === true
  const lease = new NodeLease({ client, nodeName, clock: mesh.clock, isEdge: localApi === undefined, isRenewalPaused })
  const reconciler = new Reconciler({
    async reconcile() {
      const outage = disablesWorker ? disabled : failureOf(running)
      if (outage === undefined) return undefined
      await markNotReady(client, nodeName, outage, mesh.clock.nowMs())
      if (cluster.store?.failure === undefined && !siteSwitch.isOnBranch) mesh.live()
      await lease.keep()
      return heartbeatMs
    },
    failed: ({ message }) => log.debug('the Node was not marked as not ready; trying again', { error: message }),
    retry: heartbeatMs,
  })
  const unsubscribe = running.onChange(() => reconciler.wake())
  return {
    async stop() {
      unsubscribe()
      // A write may be waiting for quorum.
      void reconciler.stop()
    },
    status: () => ({ isWorkerDisabled: disablesWorker || undefined }),
    warnings: () =>
      ((localApi?.registry.view().list(nodes) ?? []) as Node[]).flatMap((node) => {
        const [name, ready] = [node.metadata!.name!, readyOf(node)]
        return name !== nodeName && ready?.reason === failureReason
          ? nodeWithoutRuntime(name, (ready.message ?? '').slice(0, maxMessageLength))
          : []
      }),
  }
}

function failureOf({ inactive }: RunningNode): Outage | undefined {
  const { cause = 'runtime' } = inactive.find(({ name }) => name === 'runtime') ?? {}
  const failed = inactive.find(({ name, state }) => name === cause && state === 'failed')
  return failed && { reason: failureReason, message: `the feature ${cause} is not running: ${failed.message}` }
}

async function markNotReady(client: Client, name: string, { reason, message }: Outage, nowMs: number): Promise<void> {
  const resource = client.resource(nodes)
  const node = await resource.get(name, { resourceVersion: '0' }).catch((error) => {
    if (!isReason(error, 'NotFound')) throw error
    return resource.create({ apiVersion: 'v1', kind: 'Node', metadata: { name } })
  })
  const before = readyOf(node)
  if (before?.reason === reason && before.message === message) return
  const lastHeartbeatTime = timestamp(nowMs)
  const lastTransitionTime = before?.status === 'False' ? before.lastTransitionTime : lastHeartbeatTime
  const conditions = [{ type: 'Ready', status: 'False', reason, message, lastHeartbeatTime, lastTransitionTime }]
  // An upgrade chooses the executable by it.
  const nodeInfo = { architecture: process.arch === 'x64' ? 'amd64' : process.arch }
  await resource.patch(name, { status: { conditions, nodeInfo } }, { type: 'strategic' }, 'status')
}
