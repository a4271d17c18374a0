import { verdictOf } from '../../../api/object/site.ts'
import { millisOf } from '../../../api/object/time.ts'
import type { Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { fenceMarkOf } from './fencing.ts'
import { isDeleting } from './meta.ts'
import { podCondition } from './pod.ts'

/** On a Node with a verdict: when the verdict was reached. */
export const verdictTimeAnnotation = 'skein.local/verdict-time'

/** The reason of the DisruptionTarget condition of a pod that was evicted from a dead or lost node. */
export const failoverReason = 'DeletionByFailover'

/** The controller and service account that deletes the pods on a volume's former primary. */
export const volumeFailoverController = 'volume-failover'

/** Such a pod stays Terminating until its node returns, so nothing should wait for it. */
export function isFailedOver(pod: Pod): boolean {
  return isDeleting(pod) && podCondition(pod, 'DisruptionTarget')?.reason === failoverReason
}

/** Milliseconds since the epoch; undefined if the annotation is absent or malformed. */
export function verdictTimeMs(node: Node): number | undefined {
  return Date.parse(node.metadata?.annotations?.[verdictTimeAnnotation] ?? '') || undefined
}

export function creationTimeMs({ metadata }: Pick<Pod, 'metadata'>): number {
  return metadata?.creationTimestamp ? millisOf(metadata.creationTimestamp) : 0
}

/** For a bound namespace, a node whose lease has ended is as good as dead, even if something answers ARP for it. */
export const isDeadOrFenced = (node: Node | undefined): boolean =>
  verdictOf(node) === 'dead' || fenceMarkOf(node) !== undefined

/** `verdictTimeMs` for a bound namespace. */
export const failureTimeMs = (node: Node): number | undefined => fenceMarkOf(node)?.atMs ?? verdictTimeMs(node)
