import { copyJson, isEqualJson } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { objectKey, parseKey } from '../../../../../api/resource/cache/key.ts'
import { replicasets } from '../../../../../api/schema/generated/resources.ts'
import type { Deployment, ReplicaSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { revisionAnnotation, withReplicaAnnotations } from '../../../../control/controller/deployment/annotations.ts'
import { highestRevision, maxSurgeOf, replicasOf } from '../../../../control/controller/deployment/replica-sets.ts'
import { replicaSetStatus } from '../../../../control/controller/replicaset/replicaset.ts'
import { labelPredicate } from '../../../../control/object/selector.ts'
import { controllerOf, living } from '../../../data/history/index.ts'

/** A state of main. Its objects have no resourceVersion, and must not be modified. */
export interface MainState {
  get(key: string): ApiObject | undefined
  /** The ReplicaSets whose stored text contains the uid. */
  replicaSetKeys(namespace: string, uid: string): readonly string[]
}

/** Objects by key; undefined deletes. */
export type Writes = Map<string, ApiObject | undefined>

type StoredSet = ApiObject & ReplicaSet

const counters = [
  'replicas',
  'fullyLabeledReplicas',
  'readyReplicas',
  'availableReplicas',
  'terminatingReplicas',
] as const

/** Resizes a workload's ReplicaSets by the pods that they gain and lose, so that their controller finds nothing to do. */
export class ReplicaSets {
  readonly #main: MainState
  readonly #namespace: string
  /** Undefined for a ReplicaSet without a Deployment: a user chose its size, so the size stays. */
  readonly #deployment: (ApiObject & Deployment) | undefined
  readonly #nowMs: number
  /** Modifiable copies, by key. Read when the first pod is counted. */
  #loaded: Map<string, StoredSet> | undefined

  constructor(
    main: MainState,
    subject: string,
    private readonly owner: ApiObject | undefined,
    nowMs: number,
  ) {
    this.#main = main
    this.#namespace = parseKey(subject)!.namespace
    this.#deployment = owner?.kind === 'Deployment' ? (owner as ApiObject & Deployment) : undefined
    this.#nowMs = nowMs
  }

  /** Returns the pod as a member of main's ReplicaSet of the same name, or undefined if it has no place on main. */
  adopt(pod: ApiObject, branchSet: ApiObject, needsActiveSet: boolean): ApiObject | undefined {
    const key = this.#keyOf(branchSet.metadata.name)
    if (needsActiveSet && !(this.#main.get(key) as StoredSet | undefined)?.spec?.replicas) return undefined
    const set = this.#sets.get(key) ?? this.#create(key, branchSet)
    if (!set || !labelPredicate(set.spec!.selector)(pod.metadata.labels)) return undefined
    const adopted = ownedBy(pod, set)
    this.count(undefined, adopted)
    return adopted
  }

  /** Accounts for the change of one pod. */
  count(before: ApiObject | undefined, after: ApiObject | undefined): void {
    const set = this.#sets.get(this.#keyOf(controllerOf(before ?? after)?.name))
    if (!set) return
    const statusOf = (pod?: ApiObject) => replicaSetStatus(set, pod ? [pod as Pod] : [], undefined, this.#nowMs)
    const [lost, gained] = [statusOf(before), statusOf(after)]
    set.status ??= { replicas: 0 }
    for (const name of counters) set.status[name] = (set.status[name] ?? 0) + gained[name]! - lost[name]!
    if (this.#deployment) set.spec!.replicas = replicasOf(set) + gained.replicas - lost.replicas
  }

  /** The ReplicaSets that differ from main's. */
  writes(): Writes {
    const writes: Writes = new Map()
    for (const [key, set] of this.#loaded ?? []) {
      const present = this.#main.get(key) as StoredSet | undefined
      const { metadata, status = { replicas: 0 } } = set
      set.spec!.replicas = Math.max(0, replicasOf(set))
      for (const name of counters) if (status[name]! < 0) status[name] = 0
      if (this.#deployment && replicasOf(set) > 0) {
        // With outdated annotations, the Deployment controller would apply the site's scaling a second time.
        const desired = replicasOf(this.#deployment)
        const max = desired + maxSurgeOf(this.#deployment)
        metadata.annotations = withReplicaAnnotations(metadata.annotations, desired, max)
      }
      if (!present || replicasOf(present) !== replicasOf(set)) {
        metadata.generation = (present?.metadata.generation ?? 0) + 1
        status.observedGeneration = metadata.generation
      }
      if (!isEqualJson(set, present)) writes.set(key, set)
    }
    return writes
  }

  get #sets(): Map<string, StoredSet> {
    if (this.#loaded) return this.#loaded
    this.#loaded = new Map()
    const uid = this.owner?.metadata.uid
    for (const key of uid ? this.#main.replicaSetKeys(this.#namespace, uid) : []) {
      const set = living(this.#main.get(key))
      if (set && [set.metadata.uid, controllerOf(set)?.uid].includes(uid))
        this.#loaded.set(key, copyJson(set) as StoredSet)
    }
    return this.#loaded
  }

  #create(key: string, branchSet: ApiObject): StoredSet | undefined {
    const deployment = this.#deployment
    if (!deployment || this.#main.get(key)) return undefined
    if (!labelPredicate(deployment.spec!.selector)(branchSet.metadata.labels)) return undefined
    const set = copyJson(ownedBy(branchSet, deployment)) as StoredSet
    // Main may have used the branch's rollout number for another template.
    const revision = String(highestRevision([...this.#sets.values()]) + 1n)
    set.metadata.annotations = { ...set.metadata.annotations, [revisionAnnotation]: revision }
    set.spec!.replicas = 0
    set.status = { replicas: 0 }
    this.#sets.set(key, set)
    return set
  }

  #keyOf(name = ''): string {
    return objectKey(replicasets, this.#namespace, name)
  }
}

function ownedBy(object: ApiObject, { metadata: { uid = '' } }: ApiObject): ApiObject {
  const ownerReferences = object.metadata.ownerReferences?.map((one) => (one.controller ? { ...one, uid } : one))
  return { ...object, metadata: { ...object.metadata, ownerReferences } }
}
