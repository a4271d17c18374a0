import { type ApiObject, valueAt } from '../../../../../../api/object/object.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { isDerived, keyOf, living, nameOf } from '../../model/stored-object.ts'
import { type ClusterState, claims, type Entry, volumes } from './cluster-state.ts'
import { Deletions } from './deletions.ts'
import { setsOfClaim } from './workloads.ts'

/** Data that will be deleted and that the history cannot restore. */
export interface Loss {
  /** Of the object that stands for the data: a PV, a snapshot, or an object with a finalizer. */
  key: string
  /** The field of that object's spec which keeps the data when it is `Retain`. */
  policyField?: string
  /** The finalizer whose effect is not known. */
  finalizer?: string
  /** The keys of the objects whose state leads to the loss. */
  causes: readonly string[]
  /** Those, and the objects that only delay the loss, such as the workload whose pod still uses a deleted PVC. */
  involved: readonly string[]
}

const snapshotKinds = [
  {
    snapshots: 'volumesnapshots.snapshot.storage.k8s.io',
    contents: 'volumesnapshotcontents.snapshot.storage.k8s.io',
    referenceField: 'volumeSnapshotRef',
  },
  {
    snapshots: 'volumegroupsnapshots.groupsnapshot.storage.k8s.io',
    contents: 'volumegroupsnapshotcontents.groupsnapshot.storage.k8s.io',
    referenceField: 'volumeGroupSnapshotRef',
  },
]

/** Their policy says what becomes of the data, whatever finalizers they have. */
const judgedByPolicy = new Set([volumes, ...snapshotKinds.flatMap(({ snapshots, contents }) => [snapshots, contents])])

/** They only delay a deletion, or free something that holds no data. Any other finalizer may delete data. */
const harmlessFinalizers = new Set([
  'orphan',
  'foregroundDeletion',
  'kubernetes',
  'customresourcecleanup.apiextensions.k8s.io',
  'kubernetes.io/pvc-protection',
  'kubernetes.io/vac-protection',
  'resource.kubernetes.io/delete-protection',
  'snapshot.storage.kubernetes.io/pvc-as-source-protection',
  'provisioner.storage.kubernetes.io/cloning-protection',
  'batch.kubernetes.io/job-tracking',
  'service.kubernetes.io/load-balancer-cleanup',
  'networking.k8s.io/service-cidr-finalizer',
  'gateway-exists-finalizer.gateway.networking.k8s.io',
])

interface Reference {
  namespace?: string
  name?: string
  uid?: string
}

/**
 * The data that will be deleted if the cluster is left in this state, by the key of the object that stands for it. Pure.
 * Where the outcome depends on timing or on an unknown controller, the data counts as deleted.
 */
export function dataAtRisk(state: ClusterState): Map<string, Loss> {
  const deletions = new Deletions(state)
  const losses = [
    ...doomedVolumes(state, deletions),
    ...doomedSnapshots(state, deletions),
    ...doomedByFinalizers(state, deletions),
  ]
  return new Map(losses.map((loss) => [loss.key, loss]))
}

function* doomedVolumes(state: ClusterState, deletions: Deletions): Generator<Loss> {
  const policyField = 'persistentVolumeReclaimPolicy'
  const claimsByVolume = Map.groupBy(state.list(claims), ({ object }) => object.spec?.volumeName)
  for (const { key, object } of state.list(volumes)) {
    if (object.spec?.[policyField] === 'Retain') continue
    const reference = object.spec?.claimRef as Reference | undefined
    // A volume without a claimRef binds to a PVC that names it.
    const claimKeys = reference
      ? [keyOf(claims, reference.namespace ?? '', reference.name ?? '')]
      : (claimsByVolume.get(object.metadata.name) ?? []).map((claim) => claim.key)
    const found = [
      // Provisioners go by the phase, which is still Released for a moment after the claimRef was changed.
      object.status?.phase === 'Released' ? [] : undefined,
      claimKeys.length > 0 ? deletions.of(key) : undefined,
      // Without a uid, a volume waits for a PVC of that name.
      ...claimKeys.map((claim) =>
        reference?.uid || state.get(claim) ? deletions.of(claim, reference?.uid) : undefined,
      ),
    ].filter((causes) => causes !== undefined)
    if (found.length === 0) continue
    const causes = [key, ...found.flat()]
    const involved = [...causes, ...claimKeys.flatMap((claim) => aroundClaim(state, deletions, claim))]
    yield { key, policyField, causes, involved }
  }
}

/** The PVC, and the objects that decide when it goes. */
function aroundClaim(state: ClusterState, deletions: Deletions, key: string): string[] {
  const { namespace, name } = nameOf(key)!
  const namespaceKey = keyOf('namespaces', '', namespace)
  const users = state
    .list('pods', namespace)
    .filter(({ object }) => claimNamesOf(object as unknown as Pod).includes(name))
  return [
    key,
    ...(living(state.get(namespaceKey)) ? [] : [namespaceKey]),
    ...setsOfClaim(state, namespace, name).map((set) => set.key),
    ...users.flatMap((pod) => [pod.key, ...deletions.ancestorsOf(pod.key)]),
  ]
}

function* doomedSnapshots(state: ClusterState, deletions: Deletions): Generator<Loss> {
  for (const { snapshots, contents, referenceField } of snapshotKinds) {
    const withContent = new Set<string>()
    for (const { key, object } of state.list(contents)) {
      const { namespace = '', name = '', uid } = (object.spec?.[referenceField] ?? {}) as Reference
      const snapshotKey = keyOf(snapshots, namespace, name)
      const snapshot = state.get(snapshotKey)
      if (!uid || uid === snapshot?.metadata.uid) withContent.add(snapshotKey)
      if (valueAt(object.spec, ['deletionPolicy']) === 'Retain') continue
      const found = [deletions.of(key), uid || snapshot ? deletions.of(snapshotKey, uid || undefined) : undefined]
      if (found.every((causes) => causes === undefined)) continue
      const causes = [key, ...found.flatMap((keys) => keys ?? [])]
      yield { key, policyField: 'deletionPolicy', causes, involved: causes }
    }
    // The policy of a snapshot without a content object is not known.
    for (const { key } of state.list(snapshots)) {
      const causes = withContent.has(key) ? undefined : deletions.of(key)
      if (causes) yield { key, causes, involved: causes }
    }
  }
}

function* doomedByFinalizers(state: ClusterState, deletions: Deletions): Generator<Loss> {
  for (const entry of state.withFinalizers()) {
    const finalizer = unknownFinalizerOf(entry)
    const causes = finalizer === undefined ? undefined : deletions.of(entry.key)
    if (causes) yield { key: entry.key, finalizer, causes, involved: causes }
  }
}

function unknownFinalizerOf({ key, object }: Entry): string | undefined {
  const name = nameOf(key)!
  if (judgedByPolicy.has(name.resource) || isDerived(name, object)) return undefined
  return finalizersOf(object).find((finalizer) => !harmlessFinalizers.has(finalizer))
}

function finalizersOf({ kind, metadata, spec }: ApiObject): string[] {
  return [...(metadata.finalizers ?? []), ...(kind === 'Namespace' ? ((spec?.finalizers ?? []) as string[]) : [])]
}
