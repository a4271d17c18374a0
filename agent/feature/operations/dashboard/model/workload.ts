/** How workloads and pods are doing. Pure. */
import type { ApiObject, ObjectMeta } from '../../../../../api/object/object.ts'
import { isPinnedTo } from '../../../../../api/object/pinned-volume.ts'
import type { PersistentVolume, Pod, PodSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { parseQuantity } from '../../../../../api/schema/quantity.ts'

export type Tone = 'good' | 'moving' | 'warn' | 'bad' | 'quiet'

export const rolloutTones = {
  ready: 'good',
  rolling: 'moving',
  running: 'moving',
  short: 'warn',
  paused: 'warn',
  down: 'bad',
  stuck: 'bad',
  failed: 'bad',
  stopped: 'quiet',
  done: 'quiet',
  scheduled: 'quiet',
  unknown: 'quiet',
} as const satisfies Record<string, Tone>

export interface Rollout {
  state: keyof typeof rolloutTones
  wanted: number
  ready: number
  updated: number
}

export interface Condition {
  type: string
  status: string
  reason?: string
  message?: string
  lastTransitionTime?: string
}

/** Tolerates any shape, because a custom resource's status is arbitrary. */
export function conditionsOf({ status }: ApiObject): Condition[] {
  return Array.isArray(status?.conditions) ? status.conditions.filter((entry) => typeof entry?.type === 'string') : []
}

export const holds = (object: ApiObject, type: string, status = 'True'): boolean =>
  conditionsOf(object).some((condition) => condition.type === type && condition.status === status)

export function rolloutOf(workload: ApiObject): Rollout {
  const { kind, metadata, spec = {} } = workload
  const status = (workload.status ?? {}) as Record<string, number | undefined>
  if (kind === 'CronJob') return { state: spec.suspend ? 'paused' : 'scheduled', wanted: 0, ready: 0, updated: 0 }
  if (kind === 'Job') {
    const going = spec.suspend ? 'paused' : 'running'
    const state = holds(workload, 'Complete') ? 'done' : holds(workload, 'Failed') ? 'failed' : going
    return { state, wanted: Number(spec.completions ?? 1), ready: status.succeeded ?? 0, updated: 0 }
  }
  const wanted = Number(spec.replicas ?? status.desiredNumberScheduled ?? 0)
  const ready = status.readyReplicas ?? status.numberReady ?? 0
  const updated = status.updatedReplicas ?? status.updatedNumberScheduled ?? 0
  const strategy = spec.updateStrategy as { type?: string; rollingUpdate?: { partition?: number } } | undefined
  const due = strategy?.type === 'OnDelete' ? 0 : wanted - (strategy?.rollingUpdate?.partition ?? 0)
  // A StatefulSet does not count a terminating pod as updated, and on a dead node a pod terminates forever.
  const hasOneRevision = status.updateRevision !== undefined && status.updateRevision === status.currentRevision
  const isRolling =
    status.observedGeneration !== metadata.generation ||
    (updated < due && !(hasOneRevision && ready < wanted)) ||
    (status.replicas ?? 0) > wanted
  const stateOf = (): Rollout['state'] => {
    if (holds(workload, 'Progressing', 'False') || holds(workload, 'ReplicaFailure')) return 'stuck'
    if (spec.paused) return 'paused'
    if (isRolling) return 'rolling'
    if (wanted === 0) return 'stopped'
    return ready >= wanted ? 'ready' : ready === 0 ? 'down' : 'short'
  }
  return { state: stateOf(), wanted, ready, updated }
}

/** The pod spec of a pod or of a workload's template. */
export function podSpecOf({ spec }: Pick<ApiObject, 'spec'>): PodSpec | undefined {
  if (Array.isArray(spec?.containers)) return spec as unknown as PodSpec
  const inner = spec?.template ?? spec?.jobTemplate
  return inner ? podSpecOf(inner) : undefined
}

export const workloadKey = (kind: string, namespace = '', name = ''): string => `${kind}/${namespace}/${name}`

/** A Deployment names its ReplicaSets by the hash that their pods carry, so these need not be read. */
export function workloadKeyOfPod({ namespace, labels, ownerReferences }: ObjectMeta): string {
  const { kind = '', name = '' } = ownerReferences?.find(({ controller }) => controller) ?? {}
  const ending = `-${labels?.['pod-template-hash']}`
  const isOfDeployment = kind === 'ReplicaSet' && name.endsWith(ending)
  return isOfDeployment
    ? workloadKey('Deployment', namespace, name.slice(0, -ending.length))
    : workloadKey(kind, namespace, name)
}

/** Cores and bytes. */
export interface Amounts {
  cpu: number
  memory: number
}

export function sumOf(lists: readonly (Partial<Record<keyof Amounts, string | number>> | undefined)[]): Amounts {
  const amount = (value: string | number = 0) =>
    typeof value === 'number' ? value : Number(parseQuantity(value)?.nanos ?? 0) / 1e9
  const sum = (name: keyof Amounts) => lists.reduce((total, list) => total + amount(list?.[name]), 0)
  return { cpu: sum('cpu'), memory: sum('memory') }
}

/** What a pod requests while it runs. */
export function requestsOf(spec: PodSpec | undefined): Amounts {
  const sidecars = spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always') ?? []
  const ofContainers = sumOf([...(spec?.containers ?? []), ...sidecars].map(({ resources }) => resources?.requests))
  return sumOf([{ ...ofContainers, ...spec?.resources?.requests }])
}

/** The tone for a value of the Status column. */
export function toneOf(status: string): Tone {
  if (/Err|BackOff|Fail|OOM|Invalid|NotReady|Unknown|Lost|Evicted|Cannot|ExitCode|Exceeded/.test(status)) return 'bad'
  if (/Pending|Disabled|Warning/.test(status)) return 'warn'
  if (/Creating|Init|Terminating/.test(status)) return 'moving'
  return /^(?:Running|Ready|Active|Bound|Available)$/.test(status) ? 'good' : 'quiet'
}

/** A pod's Status column. A node that is down no longer updates its pods, so they would still look healthy. */
export function podStatusOn(downNodes: ReadonlySet<unknown>, { Status = '', Node }: Record<string, string>): string {
  return downNodes.has(Node) && ['good', 'moving'].includes(toneOf(Status)) ? 'NodeNotReady' : Status
}

/** What draining its node means for a pod: the cases of kubectl drain, and `waits` if one of `volumes` ties it to the node. */
export function drainAction(
  { metadata, spec, status }: Pod,
  volumes: readonly PersistentVolume[] = [],
): 'stays' | 'waits' | 'moves' | 'losesData' | 'isLost' {
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller)
  const isOver = status?.phase === 'Succeeded' || status?.phase === 'Failed'
  if (owner?.kind === 'DaemonSet' || metadata?.annotations?.['kubernetes.io/config.mirror']) return 'stays'
  // An evicted pod finishes a while before it is removed, and the drain waits for that.
  if (metadata?.deletionTimestamp) return 'moves'
  if (isOver) return 'stays'
  if (!owner) return 'isLost'
  const claims = spec?.volumes?.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []) ?? []
  const isMounted = ({ spec, status }: PersistentVolume) =>
    status?.phase === 'Bound' &&
    spec?.claimRef?.namespace === metadata?.namespace &&
    claims.includes(spec?.claimRef?.name ?? '')
  if (volumes.some((volume) => isMounted(volume) && isPinnedTo(volume, spec?.nodeName ?? ''))) return 'waits'
  return spec?.volumes?.some(({ emptyDir }) => emptyDir) ? 'losesData' : 'moves'
}
