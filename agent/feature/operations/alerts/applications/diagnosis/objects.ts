/**
 * The input and output of the pure functions in this folder, which find the thing that a person must change. Health, alerts
 * and `skein why` all use them. Tenants write the messages in events and statuses, so a diagnosis holds only names.
 */
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { events } from '../../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { workloadOf } from '../../../cluster-health/index.ts'

export interface Diagnosis {
  /** Follows "because" in a sentence about the object. */
  because: string
  remedy: string
  /** The failure of a server cannot be the cause. */
  isOwnFault?: boolean
  /** The pod's status shows only a consequence of it. */
  isIndirect?: boolean
  /** A NetworkPolicy drops the traffic. The address still counts as serving, so it raises no alert. */
  isByPolicy?: boolean
  /** The full PVC that is the cause, as `NAMESPACE/NAME`. */
  fullPvc?: string
}

/** The objects of one namespace and the cluster-scoped objects, as far as the user may read them. */
export interface Objects {
  nowMs: number
  /** The range of the nodes' own addresses. */
  nodeCidr?: string
  /** `hidden` says nothing about whether the object exists. */
  get<T extends KubernetesObject>(ref: ResourceRef<T>, name: string): T | 'hidden' | undefined
  /** Undefined without the permission. */
  list<T extends KubernetesObject>(ref: ResourceRef<T>): T[] | undefined
  /** Undefined for a volume that is not stored on a particular server. */
  volumeOf(claim: PersistentVolumeClaim): { primary: string; replicated?: VolumeState; isShared?: boolean } | undefined
  /** The active warning that the PVC is full or nearly full. */
  fullness(claim: PersistentVolumeClaim): { isFull: boolean; remedy: string } | undefined
}

/** From a pod's creation or its node's return, until the pod is ready. */
export const maxStartMs = 2 * 60_000

export const ownFault = (because: string, remedy: string): Diagnosis => ({ because, remedy, isOwnFault: true })

/** For a name that the API does not validate. It must be neither a message nor shell syntax. */
export const safe = (name: unknown): string => (/^\w[\w./-]{0,252}$/.test(`${name ?? ''}`) ? `${name}` : '?')

export function readable<T extends KubernetesObject>(
  objects: Objects,
  ref: ResourceRef<T>,
  name: string,
): T | undefined {
  const found = objects.get(ref, name)
  return found === 'hidden' ? undefined : found
}

export function firstOf<T>(items: Iterable<T>, diagnose: (item: T) => Diagnosis | undefined): Diagnosis | undefined {
  for (const item of items) {
    const found = diagnose(item)
    if (found) return found
  }
  return undefined
}

/** Kubernetes reports many causes only in the text of a message. The first row that matches gets the pattern's group. */
export type MessageTable = [RegExp, (name: string) => Diagnosis][]

export const byMessage = (message: string | undefined, table: MessageTable): Diagnosis | undefined =>
  firstOf(table, ([pattern, diagnosis]) => {
    const match = pattern.exec(message ?? '')
    return match ? diagnosis(safe(match[1])) : undefined
  })

/** The messages of the object's events with this reason, newest first. */
export function messagesOf(objects: Objects, { metadata }: KubernetesObject, reason: string): string[] {
  return (objects.list(events) ?? [])
    .filter((one) => one.involvedObject?.uid === metadata?.uid && one.reason === reason)
    .sort((a, b) => (b.lastTimestamp ?? '').localeCompare(a.lastTimestamp ?? ''))
    .map(({ message = '' }) => message)
}

/** The workload or Job that has the pod's template, or else the pod itself, such as `deployment/web`. */
export function ownerOf(pod: Pod): string {
  const [kind, key] = workloadOf(pod)?.split(' ') ?? []
  if (kind) return `${kind.toLowerCase()}/${key!.split('/')[1]}`
  const job = pod.metadata?.ownerReferences?.find(({ kind, controller }) => controller && kind === 'Job')
  return job ? `job/${safe(job.name)}` : `pod/${pod.metadata?.name}`
}

/** The arguments of kubectl for the pod's owner. */
export const targetOf = (pod: Pod): string => `${ownerOf(pod)} -n ${pod.metadata?.namespace}`

/** The specs of pods and Jobs are immutable. */
export const isEditable = (pod: Pod): boolean => workloadOf(pod) !== undefined

/** Ends a remedy that changes the pod's spec. */
export const inTemplate = (pod: Pod): string =>
  isEditable(pod) ? `with kubectl edit ${targetOf(pod)}` : `in the manifest of ${ownerOf(pod)}, and create it again`
