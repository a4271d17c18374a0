import type { ApiObject, KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import { timestamp } from '../../../../../../api/object/time.ts'
import { cronjobs, jobs, pods, statefulsets } from '../../../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { planCronJob, referenceTo } from '../../../../../control/controller/cronjob/cronjob.ts'
import { planJob } from '../../../../../control/controller/job/job.ts'
import { trackingFinalizer } from '../../../../../control/controller/job/pod-counter.ts'
import { controllerReference, isDeleting, nameOf, withMetadata } from '../../../../../control/object/meta.ts'
import { isFinished } from '../../../../../control/object/pod.ts'
import { isOfJob, ownerIn, podsOf, same, type View, type Write } from '../facts.ts'

export const namespace = 'shop'
const deletionTimestamp = timestamp(0)
type Kind = Pick<ResourceRef, 'resource'>

/** One namespace of main or of an opening, with controllers that act only when they are called. */
export class ToyStore implements View {
  readonly #kinds: Record<string, Map<string, KubernetesObject>> = {}
  revision = 0
  /** On a branch: the revision of main from which it began. */
  base: number | undefined

  constructor(private readonly world: { nowMs: number; serial: number }) {}

  #of({ resource }: Kind) {
    this.#kinds[resource] ??= new Map()
    return this.#kinds[resource]
  }

  get(ref: Kind, _: string, name: string) {
    const object = this.#of(ref).get(name) as ApiObject | undefined
    return object && { object, key: name, revision: 0 }
  }

  list = (ref: Kind) => [...this.#of(ref).values()] as ApiObject[]
  all = <T extends KubernetesObject>(ref: ResourceRef<T>) => [...this.#of(ref).values()] as T[]

  copyFrom(other: ToyStore): this {
    if (this.revision !== other.revision)
      for (const kind in other.#kinds) this.#kinds[kind] = new Map(other.#kinds[kind])
    this.revision = other.revision
    return this
  }

  put<T extends KubernetesObject>(ref: ResourceRef<T>, object: T): T {
    this.revision++
    this.#of(ref).set(nameOf(object), object)
    const { deletionGracePeriodSeconds, finalizers } = (object as Pod).metadata!
    if (deletionGracePeriodSeconds === 0 && !finalizers?.length) this.remove(ref, object)
    return object
  }

  create<T extends KubernetesObject>(ref: ResourceRef<T>, object: T): T {
    const uid = `u${this.world.serial++}`
    return this.put(ref, {
      ...object,
      metadata: { name: uid, namespace, uid, creationTimestamp: timestamp(this.world.nowMs), ...object.metadata },
    })
  }

  remove(ref: Kind, object: KubernetesObject): void {
    this.revision++
    this.#of(ref).delete(nameOf(object))
  }

  deletePod(seen: Pod, isForced = false): void {
    const pod = same(this, pods, seen)
    if (!pod || (isDeleting(pod) && !isForced)) return
    const deletionGracePeriodSeconds = isForced || isFinished(pod) || !pod.spec!.nodeName ? 0 : 30
    this.put(pods, withMetadata(pod, { deletionTimestamp, deletionGracePeriodSeconds }))
  }

  commit(writes: readonly Write[]): void {
    if (writes.some(({ ref, before, after }) => this.#of(ref).get(nameOf((before ?? after)!)) !== before)) return
    for (const { ref, before, after } of writes) after ? this.put(ref, after) : this.remove(ref, before!)
  }

  schedule(nodeName: string): void {
    for (const pod of this.all(pods))
      if (!pod.spec!.nodeName) this.put(pods, { ...pod, spec: { ...pod.spec!, nodeName } })
  }

  /** The planners of CronJobs and Jobs are the real ones. */
  control(): void {
    const isBranch = this.base !== undefined
    for (const set of this.all(statefulsets)) {
      const metadata = { name: 'db-0', ownerReferences: [controllerReference(statefulsets, set)] }
      if (!this.get(pods, namespace, 'db-0')) this.create(pods, { metadata, spec: { containers: [] } })
    }
    for (const cron of this.all(cronjobs)) {
      const { create, remove, status } = planCronJob(cron, this.all(jobs), this.world.nowMs)
      for (const job of remove) {
        if (isBranch) this.put(jobs, withMetadata(job, { deletionTimestamp, finalizers: ['foregroundDeletion'] }))
        else this.remove(jobs, job)
      }
      if (create) status.active = [...(status.active ?? []), referenceTo(this.create(jobs, create))]
      if (!Bun.deepEquals(status, cron.status)) this.put(cronjobs, { ...cron, status })
    }
    for (const job of this.all(jobs)) ownerIn(this, cronjobs, job) ? this.#controlJob(job) : this.remove(jobs, job)
    for (const pod of this.all(pods)) {
      if (ownerIn<object>(this, isOfJob(pod) ? jobs : statefulsets, pod)) continue
      this.#release(pod)
      if (!isBranch) this.deletePod(pod)
    }
  }

  #release(pod: Pod): void {
    if (pod.metadata!.finalizers) this.put(pods, withMetadata(pod, { finalizers: undefined }))
  }

  #controlJob(job: Job): void {
    const { create, withdraw, remove, release, status } = planJob(job, podsOf(this, job), undefined, this.world.nowMs)
    for (const pod of [...withdraw, ...release]) this.#release(pod)
    for (const pod of [...withdraw, ...remove]) this.deletePod(pod)
    const metadata = { finalizers: [trackingFinalizer], ownerReferences: [controllerReference(jobs, job)] }
    for (const _ of create) this.create(pods, { metadata, spec: job.spec!.template.spec })
    if (!Bun.deepEquals(status, job.status)) this.put(jobs, { ...job, status })
  }
}
