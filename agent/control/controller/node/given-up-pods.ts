import { boundSiteOf, isAutonomous } from '../../../../api/object/site.ts'
import { namespaces, nodes as nodesRef, pods as podsRef } from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { givenUpPodsAnnotation, unreachableSince } from '../../../network/address/given-up-pods.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../../controller-runtime/controller.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { nameOf, namespaceOf, withMetadata } from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'
import { nodeNameIndex, podNodeNames } from './controller.ts'
import { planGivenUp } from './given-up-plan.ts'
import { gracePeriodMs } from './lifecycle.ts'

/** A pod can be deleted by force before its node is known to be unreachable. */
const rememberMs = gracePeriodMs + 10_000
/** Beyond this many deletions within `rememberMs`, the oldest are forgotten. */
const maxRemembered = 2000
const maxWaitMs = 3600_000

const isConcerned = (node: Node | undefined): boolean =>
  node !== undefined &&
  (unreachableSince(node) ?? fenceMarkOf(node) ?? node.metadata?.annotations?.[givenUpPodsAnnotation]) !== undefined

/**
 * Lists on each unreachable or fenced Node the pods that were given up there. Nodes do not watch each other's pods,
 * and learn from this list whose connections to reset.
 * @param isInScope restricts the nodes on a branch
 */
export function givenUpPodsController(
  { informers, clock }: ControlContext,
  isInScope: (node: Node) => boolean = () => true,
): ControllerDefinition {
  const nodes = informers.of(nodesRef)
  const pods = informers.indexed(podsRef, nodeNameIndex, podNodeNames)
  const deletions: { pod: Pod; atMs: number }[] = []
  const forgetOld = () => {
    const oldestMs = clock.monotonicMs() - rememberMs
    while (deletions.length > maxRemembered || (deletions[0] && deletions[0].atMs < oldestMs)) deletions.shift()
  }
  const keysOf = (pod: Pod) => podNodeNames(pod).filter((name) => isConcerned(nodes.get(name)))
  return {
    name: 'given-up-pods-controller',
    account: 'node-controller',
    watches: [
      watch(nodesRef, (node: Node) => (isConcerned(node) ? [nameOf(node)] : [])),
      {
        ...watch(podsRef, keysOf),
        deleted(object) {
          const pod = object as Pod
          if (pod.status?.podIP && !isFinished(pod)) deletions.push({ pod, atMs: clock.monotonicMs() })
          forgetOld()
          return keysOf(pod)
        },
      },
      reads(namespaces),
    ],
    async reconcile(key, writer) {
      const node = nodes.get(key)
      if (!node || !isInScope(node)) return undefined
      const factsOf = (pod: Pod, isGone: boolean) => {
        const namespace = informers.of(namespaces).get(namespaceOf(pod))
        return { pod, isGone, isAutonomous: isAutonomous(namespace), isBound: boundSiteOf(namespace) !== undefined }
      }
      forgetOld()
      const gone = deletions.flatMap(({ pod }) => (pod.spec?.nodeName === key ? factsOf(pod, true) : []))
      const present = pods.byIndex(nodeNameIndex, key).map((pod) => factsOf(pod, false))
      const nowMs = clock.nowMs()
      const { givenUp, nextMs } = planGivenUp(node, [...gone, ...present], nowMs)
      const { [givenUpPodsAnnotation]: written, ...annotations } = node.metadata?.annotations ?? {}
      const wanted = givenUp && JSON.stringify(givenUp)
      if (wanted) annotations[givenUpPodsAnnotation] = wanted
      if (wanted !== written) await writer.update(nodesRef, withMetadata(node, { annotations }))
      return Number.isFinite(nextMs) ? Math.min(nextMs - nowMs, maxWaitMs) : undefined
    },
  }
}
