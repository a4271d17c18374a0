import { silentEdgesOf } from '../../../../api/object/edge-node.ts'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import { nodeLeaseNamespace } from '../../../../api/object/node-lease.ts'
import { silentNeighboursOf, type Verdict, verdictOf } from '../../../../api/object/site.ts'
import {
  configmaps,
  leases,
  namespaces,
  nodes as nodesRef,
  pods as podsRef,
} from '../../../../api/schema/generated/resources.ts'
import type { Lease } from '../../../../api/schema/generated/types/coordination-v1.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { isSameFence } from '../../object/fencing.ts'
import { nameOf, namespaceOf } from '../../object/meta.ts'
import type { KubernetesObject } from '../../object/types.ts'
import { FencedEndpoints } from './fenced-endpoints.ts'
import type { LeaderRenewal } from './lease-renewal.ts'
import {
  conditionTaints,
  gracePeriodMs,
  needsEviction,
  readiness,
  startupGracePeriodMs,
  zoneEvictionRates,
  zoneOf,
} from './lifecycle.ts'
import { markPodsNotReady, markUnknown, recordVerdict, writeVerdict } from './node-writes.ts'
import { NodeObservations } from './observations.ts'
import { judgeNode, reclaimSite } from './verdicts.ts'

const name = 'node-controller'

export const nodeNameIndex = 'nodeName'

export function podNodeNames(pod: Pod): string[] {
  return pod.spec?.nodeName ? [pod.spec.nodeName] : []
}

/**
 * Monitors node heartbeats. Liveness is measured on the local clock since a change was observed, never by a timestamp
 * in an object.
 * Source: pkg/controller/nodelifecycle/node_lifecycle_controller.go.
 */
export function nodeLifecycleController(context: ControlContext, renewal: LeaderRenewal): ControllerDefinition {
  const { informers, clock } = context
  const nodes = informers.of(nodesRef)
  const pods = informers.indexed(podsRef, nodeNameIndex, podNodeNames)
  const observations = new NodeObservations()
  const fenced = new FencedEndpoints(context)
  const lastEviction = new Map<string, number>()
  /** When the node turned for which its pods were marked. */
  const marked = new Map<string, string>()
  const tell = (node: KubernetesObject, reason: string, what: string) => {
    const message = `Node ${nameOf(node)} event: ${what}`
    context.events.record({ object: node, type: 'Normal', reason, message, component: name })
  }
  return {
    name,
    watches: [
      {
        ref: nodesRef,
        added: (node) => {
          observations.added(node as Node, clock.monotonicMs())
          tell(node, 'RegisteredNode', `Registered Node ${nameOf(node)} in Controller`)
          return [nameOf(node), ...silentNeighboursOf(node)]
        },
        updated: (previous, node) => {
          const reported = observations.updated(previous as Node, node as Node, clock.monotonicMs())
          reported.push(...silentEdgesOf(node))
          return isOther(previous as Node, node as Node) ? [nameOf(node), ...reported] : reported
        },
        deleted: (node) => {
          tell(node, 'RemovingNode', `Removing Node ${nameOf(node)} from Controller`)
          observations.deleted(nameOf(node))
          marked.delete(nameOf(node))
          fenced.forget(nameOf(node))
          return []
        },
      },
      {
        ref: leases,
        added: () => [],
        updated: (previous, lease) => {
          const node = nameOf(lease)
          if (namespaceOf(lease) !== nodeLeaseNamespace) return []
          const renewTime = (lease as Lease).spec?.renewTime
          const isByLeader = renewTime === renewal.renewTime && renewal.nodes?.has(node)
          if (renewTime !== (previous as Lease).spec?.renewTime && !isByLeader)
            observations.renewedLease(node, clock.monotonicMs())
          return []
        },
        deleted: () => [],
      },
      reads(podsRef),
      reads(namespaces),
      reads(configmaps),
    ],
    async reconcile(key, writer) {
      const node = nodes.get(key)
      const judgement = node && (await judgeNode(context, observations, node))
      if (!node || !judgement) return undefined
      const { silentMs, wasHeard, isUnknown } = judgement.evidence
      const { verdict } = judgement
      const graceMs = wasHeard || !isUnknown ? gracePeriodMs : startupGracePeriodMs
      const nowMs = clock.nowMs()
      if ((silentMs >= graceMs || verdict === 'dead') && (await markUnknown(node, writer, nowMs))) return 1
      const againMs = await taint(key, node, verdict, writer)
      const turn = `${readiness(node)} ${turnedAt(node)}`
      // Once: where the node lives, its worker says how its pods are, and the two would contradict each other for ever.
      if (readiness(node) !== 'True' && marked.get(key) !== turn) {
        await markPodsNotReady(pods.byIndex(nodeNameIndex, key), writer, nowMs)
        marked.set(key, turn)
      } else await fenced.remove(node, () => pods.byIndex(nodeNameIndex, key), writer)
      await reclaimSite(context, node, judgement.evidence)
      const watchMs = silentMs < graceMs ? graceMs - silentMs : gracePeriodMs
      return Math.min(watchMs, againMs ?? watchMs, judgement.againMs)
    },
  }

  /** Milliseconds after which to try again when the node has to wait for its turn. */
  async function taint(
    name: string,
    node: Node,
    verdict: Verdict | undefined,
    writer: Writer,
  ): Promise<number | undefined> {
    // The rates depend on all nodes, and matter only for a node that is not ready.
    const { paces, isAllGone } = zoneEvictionRates(readiness(node) === 'True' ? [node] : nodes.list())
    const zone = zoneOf(node)
    const pace = paces.get(zone) ?? 0
    const waitMs = pace === 0 ? Number.POSITIVE_INFINITY : 1000 / pace
    const readyMs = (lastEviction.get(zone) ?? Number.NEGATIVE_INFINITY) + waitMs
    const isWanted = needsEviction(node) && !isAllGone
    const isTurn = pace > 0 && clock.monotonicMs() >= readyMs
    const taints = conditionTaints(node, isTurn, isAllGone, clock.nowMs())
    await writeVerdict(node, verdict, taints, writer, clock.nowMs())
    recordVerdict(node, verdict, writer)
    if (isWanted && isTurn) lastEviction.set(zone, clock.monotonicMs())
    if (!needsEviction(node) || (isWanted && isTurn)) return undefined
    context.log.debug('eviction from an unreachable node is delayed', { node: name, pace })
    return 5000
  }
}

function turnedAt({ status }: Node): string | undefined {
  return status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime
}

function isOther(previous: Node, node: Node): boolean {
  const conditions = (of: Node) => of.status?.conditions?.map(({ type, status }) => `${type}=${status}`)
  return (
    !isEquivalent(conditions(previous), conditions(node)) ||
    !isEqualJson(previous.spec?.taints, node.spec?.taints) ||
    previous.spec?.unschedulable !== node.spec?.unschedulable ||
    verdictOf(previous) !== verdictOf(node) ||
    !isSameFence(previous, node) ||
    zoneOf(previous) !== zoneOf(node)
  )
}
