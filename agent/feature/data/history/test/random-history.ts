import { ApiError } from '../../../../../api/object/api-error.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  configmaps,
  deployments,
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import { Random } from '../../../../../test/random/random.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { ReversalSpec } from '../shared/kinds.ts'
import {
  claim,
  ephemeralVolume,
  imagePatch,
  namespace,
  operatorFinalizer,
  policyPatch,
  referenceTo,
  statefulSet,
  VolumeCluster,
  workload,
} from './volume-cluster.ts'

/** What became of the undos and restores of a history. */
export interface Tally {
  written: number
  /** Refused, or reduced, because of data. */
  guarded: number
  /** Of those, repeated with --discard-data; and how many of these then deleted data. */
  forced: number
  forcedWithLoss: number
}

/**
 * Random changes by a user, mixed with undos and restores of them. Throws when one of these deletes data without
 * --discard-data. It asks the disk what was deleted, and predicts nothing.
 */
export async function runRandomHistory(seed: number, steps: number, tally: Tally): Promise<void> {
  const cluster = await VolumeCluster.start(seed)
  try {
    await new RandomHistory(cluster, new Random(seed), tally).run(steps)
  } finally {
    await cluster.stop()
  }
}

class RandomHistory {
  /** Of the user's changes, and of undos and restores. */
  readonly #revisions: number[] = []
  /** States in which all controllers were done. */
  readonly #states: number[] = []

  constructor(
    private readonly cluster: VolumeCluster,
    private readonly random: Random,
    private readonly tally: Tally,
  ) {}

  async run(steps: number): Promise<void> {
    for (let step = 0; step < steps; step++) {
      const isReversal = this.#revisions.length > 5 && this.random.chance(0.4)
      const revision = await (isReversal ? this.#reverse() : this.#change()).catch((error) => {
        // A random step may well be impossible.
        if (!(error instanceof AdminRefusal || (error instanceof ApiError && error.code < 500))) throw error
      })
      if (!revision) continue
      this.#revisions.push(revision)
      this.#states.push(this.cluster.cluster.store.revision)
    }
  }

  async #reverse(): Promise<number | undefined> {
    const { cluster, random, tally } = this
    const to = { revision: random.pick([...this.#states, ...this.#revisions]) }
    const named = async (ref: ResourceRef) => `${ref.resource}/${(await this.#some(ref)).metadata.name}`
    const spec = await random.pick<() => Promise<ReversalSpec>>([
      async () => ({ revision: random.pick(this.#revisions) }),
      async () => ({ revision: random.pick(this.#revisions.slice(-4)) }),
      async () => ({ revision: random.pick(this.#revisions.slice(-4)) }),
      async () => ({ to, namespace }),
      async () => ({ to, namespace, objects: [await named(persistentvolumes), 'pvc/a', await named(statefulsets)] }),
    ])()
    const before = cluster.data()
    const lost = () => before.filter((one) => !cluster.data().includes(one))
    const status = await cluster.reverse(spec)
    if (lost().length > 0) throw new Error(`${status.message} deleted ${lost().join(', ')}\n${this.#log()}`)
    if (status.revision) tally.written++
    if (!JSON.stringify([status.obstacles, status.notes]).includes('--discard-data')) return status.revision
    tally.guarded++
    if (!random.chance(0.25)) return status.revision
    const forced = await cluster.reverse({ ...spec, discardData: true })
    if (forced.revision) tally.forced++
    if (lost().length > 0) tally.forcedWithLoss++
    return forced.revision
  }

  async #change(): Promise<number> {
    const { cluster, random } = this
    if (!(await cluster.of(namespaces).list()).items.some(({ metadata }) => metadata.name === namespace))
      if (random.chance(0.5)) return cluster.create(namespaces, { metadata: { name: namespace } })
    const either = () => random.pick(['Delete', 'Delete', 'Retain'])
    const storageClass = () => random.pick(['local-path', 'local-path', 'kept'])
    const retention = () => ({ persistentVolumeClaimRetentionPolicy: { whenScaled: either(), whenDeleted: either() } })
    const volume = () => (random.chance(0.4) ? ephemeralVolume : { persistentVolumeClaim: { claimName: 'a' } })
    const finalizers = () => (random.chance(0.4) ? [operatorFinalizer] : [])
    const patch = async (ref: ResourceRef, change: object) =>
      cluster.patch(ref, (await this.#some(ref)).metadata.name!, change)
    const remove = async (ref: ResourceRef) => {
      const policy = random.pick(['Background', 'Background', 'Foreground', 'Orphan'] as const)
      return cluster.delete(ref, (await this.#some(ref)).metadata.name!, policy)
    }
    const creations = [
      async () =>
        cluster.create(persistentvolumeclaims, claim(random.pick(['a', 'b']), storageClass(), await this.#owners())),
      () => cluster.create(configmaps, { metadata: { name: random.pick(['x', 'y']), finalizers: finalizers() } }),
      () =>
        cluster.create(statefulsets, statefulSet({ replicas: random.integer(1, 2), ...retention() }, storageClass())),
      () => cluster.create(deployments, workload('web', {}, volume())),
    ]
    if (this.#revisions.length < 4) return random.pick(creations)()
    return random.pick([
      ...creations,
      async () => patch(persistentvolumeclaims, { metadata: await this.#owners() }),
      async () =>
        patch(random.pick([configmaps, statefulsets, persistentvolumeclaims]), { metadata: await this.#owners() }),
      () =>
        patch(persistentvolumeclaims, {
          metadata: {
            finalizers: ['kubernetes.io/pvc-protection', ...random.sample(['example.com/hold'], random.below(2))],
          },
        }),
      () => patch(statefulsets, { spec: { replicas: random.below(4) } }),
      () => patch(statefulsets, { spec: { ordinals: { start: random.below(3) } } }),
      () => patch(statefulsets, { spec: retention() }),
      () =>
        patch(deployments, random.pick([imagePatch(`v${random.below(9)}`), { spec: { replicas: random.below(3) } }])),
      () => patch(persistentvolumes, policyPatch('Retain')),
      () => patch(persistentvolumes, random.pick([policyPatch(either()), { spec: { claimRef: null } }])),
      () => remove(persistentvolumeclaims),
      () => remove(configmaps),
      () => remove(random.pick([statefulsets, deployments, pods, persistentvolumes])),
      () => (random.chance(0.2) ? cluster.delete(namespaces, namespace) : remove(persistentvolumeclaims)),
    ])()
  }

  async #owners(): Promise<object> {
    const candidates = [...(await this.#all(configmaps)), ...(await this.#all(deployments))]
    return { ownerReferences: this.random.sample(candidates, this.random.pick([0, 0, 1, 1, 2])).map(referenceTo) }
  }

  async #all(ref: ResourceRef): Promise<ApiObject[]> {
    return (await this.cluster.of(ref).list()).items.filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
  }

  /** Throws NotFound if there is none. */
  async #some(ref: ResourceRef): Promise<ApiObject> {
    // By age, because the names of pods and volumes depend on the timing of the disk.
    const all = (await this.#all(ref)).sort((a, b) =>
      a.metadata.creationTimestamp!.localeCompare(b.metadata.creationTimestamp!),
    )
    return this.random.pick(all) ?? this.cluster.of(ref).get('none')
  }

  #log(): string {
    return this.cluster.past.operations
      .filter(
        ({ revision, message }) => this.#revisions.includes(revision) || /^(delete|undo|restore)/.test(message ?? ''),
      )
      .map(({ revision, author, message }) => `${revision} ${author.user}: ${message}`)
      .join('\n')
  }
}
