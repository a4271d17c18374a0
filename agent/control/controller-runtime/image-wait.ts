/** In a bound namespace, an update that stops a pod before it starts the successor first waits for the successor's images. */
import { isEdgeNode } from '../../../api/object/edge-node.ts'
import { boundSiteOf, siteOf } from '../../../api/object/site.ts'
import { timestamp } from '../../../api/object/time.ts'
import { namespaces, nodes } from '../../../api/schema/generated/resources.ts'
import type { Deployment, StatefulSet } from '../../../api/schema/generated/types/apps-v1.ts'
import type { Node, Pod, PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import {
  answerReason,
  type NextImagesCondition,
  nextImagesOf,
  nextImagesType,
} from '../../../api/schema/next-images.ts'
import { isDeadOrFenced } from '../object/failed-over.ts'
import { isDeleting, nameOf, namespaceOf } from '../object/meta.ts'
import { isActive, isReady, podCondition } from '../object/pod.ts'
import type { ControlContext } from './context.ts'
import type { Writer } from './writer.ts'

type Workload = Deployment | StatefulSet

/** A waiting update is checked this often, because changes of nodes and namespaces do not queue it. */
export const imageWaitRecheckMs = 15_000

function imagesOf({ initContainers = [], containers, volumes = [] }: PodSpec) {
  return [
    ...[...initContainers, ...containers].map(({ image, imagePullPolicy }) => ({ image, policy: imagePullPolicy })),
    ...volumes.flatMap(({ image }) => (image ? { image: image.reference, policy: image.pullPolicy } : [])),
  ]
}

/** Other credentials may not open an image that the node has. */
function mayNeedPull(before: PodSpec, next: PodSpec): boolean {
  const present = new Set(imagesOf(before).map(({ image }) => image))
  const accessOf = ({ imagePullSecrets, serviceAccountName }: PodSpec) => [imagePullSecrets, serviceAccountName]
  return (
    imagesOf(next).some(({ image, policy }) => policy === 'Always' || !present.has(image)) ||
    !Bun.deepEquals(accessOf(before), accessOf(next))
  )
}

/** Where admission rewrites images, the template does not say what the successor will pull. */
function hasImagesOf(template: PodSpec, pod: Pod): boolean {
  const own = new Set(imagesOf(pod.spec!).map(({ image }) => image))
  return imagesOf(template).every(({ image }) => own.has(image))
}

/** The control plane clears Ready for a node that it does not hear, but not ContainersReady. */
const isServing = (pod: Pod): boolean =>
  isActive(pod) && (isReady(pod) || podCondition(pod, 'ContainersReady')?.status === 'True')

/**
 * The workload's condition while its update must wait, and otherwise undefined.
 *
 * @param before The template of the pods that run now.
 * @param pods The pods that the update would stop.
 */
export function imageWait(
  { informers, clock }: ControlContext,
  workload: Workload,
  before: PodSpec,
  pods: readonly Pod[],
): NextImagesCondition | undefined {
  const site = boundSiteOf(informers.of(namespaces).get(namespaceOf(workload)))
  if (site === undefined || workload.spec?.replicas === 0 || isDeleting(workload)) return undefined
  if (!mayNeedPull(before, workload.spec!.template.spec!)) return undefined
  const nodeOf = (pod: Pod): Node | undefined => informers.of(nodes).get(pod.spec?.nodeName ?? '')
  const canAnswer = (pod: Pod) => siteOf(nodeOf(pod)) === site && !isEdgeNode(nodeOf(pod)!) && hasImagesOf(before, pod)
  const known = nextImagesOf(workload)
  // A wait outlasts a restart or a failover. An update of a workload that is already down does not begin to wait.
  const isWaiting = known !== undefined && workload.status?.observedGeneration === workload.metadata?.generation
  if (!isWaiting && !pods.some((pod) => isServing(pod) && canAnswer(pod))) return undefined
  const answerOf = (pod: Pod) => {
    const answer = nextImagesOf(pod)
    return answer?.reason === answerReason(workload.metadata?.generation) ? answer : undefined
  }
  const waiting = (reason: string, cause: string): NextImagesCondition => ({
    type: nextImagesType,
    status: 'False',
    reason,
    message: `the old version stays until the new images are present: ${cause}`,
    lastTransitionTime: known?.lastTransitionTime ?? timestamp(clock.nowMs()),
  })
  const placed = pods.filter(
    (pod) => nodeOf(pod) && !isDeadOrFenced(nodeOf(pod)) && (isActive(pod) || answerOf(pod)?.status === 'True'),
  )
  if (placed.length === 0) return waiting('WaitingForPod', 'no pod has a node that could pull them')
  const lacking = placed
    .filter((pod) => canAnswer(pod) && answerOf(pod)?.status !== 'True')
    .sort((a, b) => nameOf(a).localeCompare(nameOf(b)))
  const failed = lacking.find(answerOf)
  if (failed) return waiting('PullFailed', `node ${failed.spec!.nodeName} ${answerOf(failed)!.message}`)
  return lacking[0] && waiting('Pulling', `waiting for node ${lacking[0].spec!.nodeName} to pull them`)
}

/** The status with the result of `imageWait`. Records an event when the reason changes. */
export function withImageWait<Status extends { conditions?: { type: string }[] }>(
  workload: Workload,
  status: Status,
  wait: NextImagesCondition | undefined,
  writer: Writer,
): Status {
  const known = nextImagesOf(workload)
  if (!wait && !known) return status
  if (wait && wait.reason !== known?.reason)
    writer.event(workload, wait.reason === 'PullFailed' ? 'Warning' : 'Normal', wait.reason!, wait.message!)
  const others = (status.conditions ?? []).filter(({ type }) => type !== nextImagesType)
  const conditions = wait ? [...others, wait] : others
  return { ...status, conditions: conditions.length > 0 ? conditions : undefined }
}
