import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import { boundSiteOf, isAutonomous, siteOf, verdictOf } from '../../../../api/object/site.ts'
import { timestamp } from '../../../../api/object/time.ts'
import {
  configmaps,
  namespaces,
  nodes as nodesRef,
  pods as podsRef,
  replicasets,
} from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch, watchMetadata } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { failoverReason, isFailedOver } from '../../object/failed-over.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { controllerOf, isDeleting, keyFor, keyOf, nameOf, namespaceOf } from '../../object/meta.ts'
import { withPodCondition } from '../../object/pod.ts'
import { nodeNameIndex, podNodeNames } from './controller.ts'
import { type Eviction, type EvictionFacts, planEviction } from './eviction-plan.ts'
import { failoverConfigMapKey, failoverSettings } from './failover-settings.ts'
import { readiness } from './lifecycle.ts'
import { othersInSite } from './verdicts.ts'

/**
 * Evicts each pod from a tainted node when its toleration expires, and from a dead or lost node as `planEviction` says.
 * @param mayEvict restricts the evictions on a branch
 */
export function taintEvictionController(
  context: ControlContext,
  mayEvict: (facts: EvictionFacts, eviction: Eviction) => boolean = () => true,
): ControllerDefinition {
  const { informers, clock } = context
  const nodes = informers.of(nodesRef)
  const pods = informers.indexed(podsRef, nodeNameIndex, podNodeNames)
  const isEvicting = (node: Node) =>
    verdictOf(node) !== undefined ||
    fenceMarkOf(node) !== undefined ||
    node.spec?.taints?.some(({ effect }) => effect === 'NoExecute')
  const podKeysOf = (node: Node) => (isEvicting(node) ? pods.byIndex(nodeNameIndex, nameOf(node)).map(keyOf) : [])
  const allPodKeys = () => nodes.list().flatMap(podKeysOf)
  const essence = (node: Node) => [node.spec?.taints, verdictOf(node), fenceMarkOf(node)?.id, readiness(node)]
  return {
    name: 'taint-eviction-controller',
    account: 'node-controller',
    watches: [
      {
        ref: nodesRef,
        added: (node) => podKeysOf(node as Node),
        updated(previous, node) {
          if (siteOf(previous) !== siteOf(node)) return allPodKeys()
          return isEqualJson(essence(previous as Node), essence(node as Node)) ? [] : podKeysOf(node as Node)
        },
        deleted: allPodKeys,
      },
      watch(podsRef, (pod: Pod) => {
        const node = nodes.get(pod.spec?.nodeName ?? '')
        return node && isEvicting(node) ? [keyOf(pod)] : []
      }),
      watch(namespaces, (namespace) => (isAutonomous(namespace) ? allPodKeys() : [])),
      watchMetadata(configmaps, (configMap) => (keyOf(configMap) === failoverConfigMapKey ? allPodKeys() : [])),
      reads(replicasets),
    ],
    async reconcile(key, writer) {
      const pod = pods.get(key)
      const node = nodes.get(pod?.spec?.nodeName ?? '')
      if (!pod || !node || isFailedOver(pod)) return undefined
      const nowMs = clock.nowMs()
      const facts = evictionFacts(context, pod, node)
      const eviction = planEviction(facts, nowMs)
      if (!eviction || !mayEvict(facts, eviction)) return undefined
      // A pod that was terminating when its node died is marked too, or a Recreate would wait for it.
      if (isDeleting(pod) && !eviction.isFailover) return undefined
      if (eviction.dueMs > nowMs) return Math.min(eviction.dueMs - nowMs, maxWaitMs)
      if (eviction.isFailover) {
        const message = `Evicted because node ${nameOf(node)} is ${facts.isBound && fenceMarkOf(node) ? 'fenced' : verdictOf(node)}`
        await evict(pod, failoverReason, message, writer, nowMs)
        writer.event(pod, 'Normal', 'Failover', message)
      } else await evictForTaint(pod, '', writer, nowMs)
      return undefined
    },
  }
}

/** A toleration can be longer than a timer can wait. */
const maxWaitMs = 24 * 3600_000

function evictionFacts(context: ControlContext, pod: Pod, node: Node): EvictionFacts {
  const { informers } = context
  const owner = controllerOf(pod)
  const replicaSet = owner && informers.of(replicasets).get(keyFor(namespaceOf(pod), owner.name))
  return {
    pod,
    node,
    replicaSet: replicaSet?.metadata?.uid === owner?.uid ? replicaSet : undefined,
    isLone: othersInSite(context, node).length === 0,
    isBound: boundSiteOf(informers.of(namespaces).get(namespaceOf(pod))) !== undefined,
    isAutonomous: isAutonomous(informers.of(namespaces).get(namespaceOf(pod))),
    settings: failoverSettings(informers.of(configmaps).get(failoverConfigMapKey)),
  }
}

/** @param of the kind of tainted object, as it appears in the reason; empty for a node */
export async function evictForTaint(pod: Pod, of: '' | 'Device', writer: Writer, nowMs: number): Promise<void> {
  writer.event(pod, 'Normal', `${of}TaintManagerEviction`, `Marking for deletion Pod ${keyOf(pod)}`)
  const message = `${of} Taint manager: deleting due to NoExecute taint`.trim()
  await evict(pod, `DeletionBy${of}TaintManager`, message, writer, nowMs)
}

async function evict(pod: Pod, reason: string, message: string, writer: Writer, nowMs: number): Promise<void> {
  const target = { type: 'DisruptionTarget', status: 'True', reason, message }
  const marked = withPodCondition(pod, { ...target, lastTransitionTime: timestamp(nowMs) })
  await writer.updateStatus(podsRef, marked).catch(ignoreNotFound)
  await writer.delete(podsRef, pod)
}
