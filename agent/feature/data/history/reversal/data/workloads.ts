import { isEqualJson } from '../../../../../../api/object/json-value.ts'
import { type ApiObject, valueAt } from '../../../../../../api/object/object.ts'
import type { StatefulSet } from '../../../../../../api/schema/generated/types/apps-v1.ts'
import { labelPredicate } from '../../../../../control/object/selector.ts'
import type { LabelSelector } from '../../../../../control/object/types.ts'
import { keyOf, living, nameOf } from '../../model/stored-object.ts'
import { type ClusterState, type Entry, statefulSets } from './cluster-state.ts'

// Which pods the workload controllers delete. Where that depends on timing or on their choice of a pod, it counts as deleted.

const workloads = [
  'deployments.apps',
  'replicasets.apps',
  'daemonsets.apps',
  statefulSets,
  'jobs.batch',
  'cronjobs.batch',
  'replicationcontrollers',
]
/** Changing them does not replace a pod that stays within the replicas. */
const scalingFields = ['replicas', 'ordinals', 'persistentVolumeClaimRetentionPolicy', 'revisionHistoryLimit']

const historyFields = ['revisionHistoryLimit', 'successfulJobsHistoryLimit', 'failedJobsHistoryLimit']

export interface OrdinalOwner extends Entry {
  ordinal: number
}

/** The StatefulSets that would name a PVC like this. Several can: template `a-b` of set `c`, and template `a` of set `b-c`. */
export function setsOfClaim(state: ClusterState, namespace: string, claimName: string): OrdinalOwner[] {
  const [, stem, ordinal] = /^(.+)-(0|[1-9]\d*)$/.exec(claimName) ?? []
  if (stem === undefined) return []
  const isOf = ({ metadata, spec }: StatefulSet) =>
    spec?.volumeClaimTemplates?.some((template) => stem === `${template.metadata?.name}-${metadata?.name}`)
  return state
    .list(statefulSets, namespace)
    .filter(({ object }) => isOf(object as unknown as StatefulSet))
    .map((entry) => ({ ...entry, ordinal: Number(ordinal) }))
}

export function hasOrdinal({ spec }: ApiObject, ordinal: number, replicas = Number(spec?.replicas ?? 1)): boolean {
  const first = Number(valueAt(spec, ['ordinals', 'start']) ?? 0)
  return ordinal >= first && ordinal < first + replicas
}

/** The keys of the objects that make a StatefulSet scale this ordinal away, if they do. */
export function scaledAway(state: ClusterState, { key, object: set, ordinal }: OrdinalOwner): string[] | undefined {
  if (!living(set)) return undefined
  const previous = state.written.get(key)
  const podKey = keyOf('pods', set.metadata.namespace!, `${set.metadata.name}-${ordinal}`)
  // The controller acts only on pods that exist, but it may be creating this one right now.
  if (state.get(podKey) === undefined && !(previous && hasOrdinal(previous, ordinal))) return undefined
  if (!hasOrdinal(set, ordinal)) return [key, podKey]
  const scaler = rewrittenAutoscalers(state, set).find(({ least }) => !hasOrdinal(set, ordinal, least))
  return scaler && [scaler.key]
}

/** Autoscalers of the workload whose spec the plan writes, with the fewest replicas that each may choose. */
function rewrittenAutoscalers(state: ClusterState, { kind, metadata }: ApiObject): { key: string; least: number }[] {
  return state.list('horizontalpodautoscalers.autoscaling', metadata.namespace).flatMap(({ key, object }) => {
    const target = object.spec?.scaleTargetRef as { kind?: string; name?: string } | undefined
    const isRewritten = state.written.has(key) && !isEqualJson(state.written.get(key)?.spec, object.spec)
    const isOfIt = target?.kind === kind && target.name === metadata.name
    return isRewritten && isOfIt ? [{ key, least: Number(object.spec?.minReplicas ?? 1) }] : []
  })
}

/** The keys of the objects that make a controller delete this pod, if they do. `ancestors`: its owners, theirs, and so on. */
export function podReplacement(state: ClusterState, pod: Entry, ancestors: ReadonlySet<string>): string[] | undefined {
  const { namespace, name = '', labels } = pod.object.metadata
  const managers = workloads
    .flatMap((resource) => state.list(resource, namespace))
    .filter(({ key, object }) => living(object) && (ancestors.has(key) || selects(object, labels)))
  const causes = managers.flatMap((manager) => {
    const { key, object } = manager
    if (state.written.has(key) && replacesPods(state.written.get(key), object)) return [key]
    if (nameOf(key)!.resource !== statefulSets) {
      const isFewer = Number(object.spec?.replicas) < Number(state.written.get(key)?.spec?.replicas)
      return isFewer ? [key] : rewrittenAutoscalers(state, object).map((scaler) => scaler.key)
    }
    const [, stem, ordinal] = /^(.+)-(\d+)$/.exec(name) ?? []
    return (stem === object.metadata.name && scaledAway(state, { ...manager, ordinal: Number(ordinal) })) || []
  })
  // A pod that is adopted may be one too many.
  if (managers.length > 0 && isRewritten(state, pod.key, ['metadata', 'labels'])) causes.push(pod.key)
  const nodeKey = keyOf('nodes', '', String(pod.object.spec?.nodeName))
  const isOfDaemon = managers.some(({ object }) => object.kind === 'DaemonSet')
  if (hasNewEviction(state, nodeKey) || (isOfDaemon && isRewritten(state, nodeKey, ['metadata', 'labels'])))
    causes.push(nodeKey)
  return causes.length > 0 ? causes : undefined
}

/** The keys of the objects whose rewritten limits make a controller delete this Job or ReplicaSet, if they do. */
export function expiry(state: ClusterState, key: string, ancestors: ReadonlySet<string>): string[] | undefined {
  const hasNew = (one: string, field: string) =>
    state.get(one)?.spec?.[field] !== undefined && isRewritten(state, one, ['spec', field])
  const causes = [...ancestors].filter((owner) => historyFields.some((field) => hasNew(owner, field)))
  if (hasNew(key, 'ttlSecondsAfterFinished')) causes.push(key)
  return causes.length > 0 ? causes : undefined
}

function selects({ kind, spec }: ApiObject, labels: Record<string, string> | undefined): boolean {
  const selector = kind === 'ReplicationController' ? { matchLabels: spec?.selector } : spec?.selector
  return labelPredicate(selector as LabelSelector | undefined)(labels)
}

/** A workload that is created adopts the pods that it selects, and may then replace them. */
function replacesPods(previous: ApiObject | undefined, workload: ApiObject): boolean {
  const rest = ({ spec = {} }: ApiObject) =>
    Object.fromEntries(Object.entries(spec).filter(([field]) => !scalingFields.includes(field)))
  return previous === undefined || !isEqualJson(rest(previous), rest(workload))
}

function isRewritten(state: ClusterState, key: string, path: readonly string[]): boolean {
  return state.written.has(key) && !isEqualJson(valueAt(state.written.get(key), path), valueAt(state.get(key), path))
}

function hasNewEviction(state: ClusterState, nodeKey: string): boolean {
  const taints = (state.get(nodeKey)?.spec?.taints ?? []) as { effect: string }[]
  return isRewritten(state, nodeKey, ['spec', 'taints']) && taints.some(({ effect }) => effect === 'NoExecute')
}
