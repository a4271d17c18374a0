import { pods } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, nameOf, uidOf } from '../../../../../control/object/meta.ts'
import { isActive, isFinished, phaseOf } from '../../../../../control/object/pod.ts'
import { type Facts, isOfJob, type Step, same } from '../facts.ts'
import { plan, seenNow } from '../plan.ts'
import type { PodRecord } from '../records.ts'
import type { ToyShop } from './toy-shop.ts'
import { namespace, ToyStore } from './toy-store.ts'

export interface Container {
  pod: Pod
  phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed'
  /** The store in which the worker last saw the pod, since the agent started. */
  source?: ToyStore
}

/** A worker, and the loop of ../site-workloads.ts. Anything can happen between deciding on a step and taking it. */
export class ToyNode {
  readonly containers = new Map<string, Container>()
  readonly main: ToyStore
  store: ToyStore
  isOn = true
  #granted = new Set<string>()
  #seen = new Set<string>()
  #pending: { step: Step; target: ToyStore } | undefined

  constructor(
    readonly name: string,
    private readonly shop: ToyShop,
  ) {
    this.main = new ToyStore(shop).copyFrom(shop.main)
    this.store = this.main
  }

  /** Where its writes go. */
  get target(): ToyStore {
    return this.store === this.main ? this.shop.main : this.store
  }

  get facts(): Facts {
    const { name: node, store, main, shop } = this
    const local = Array.from(this.containers, ([uid, { pod, phase, source }]) => {
      return { uid, namespace, name: nameOf(pod), isRunning: phase === 'Running', pod: source && pod }
    })
    return {
      node,
      site: 'shop',
      nowMs: shop.nowMs,
      records: shop.records,
      store,
      main,
      local,
      granted: this.#granted,
      seen: this.#seen,
    }
  }

  catchUp(): void {
    if (this.store === this.main) this.main.copyFrom(this.shop.main)
  }

  /** Opens a branch of its own, joins a branch that is not older than its state, or returns to main. */
  follow(store?: ToyStore): void {
    if (store === this.store || (store && store !== this.main && !(store.base! >= this.main.revision))) return
    this.store = store ?? new ToyStore(this.shop).copyFrom(this.main)
    this.#seen = new Set()
    this.catchUp()
    if (store) return
    this.store.base = this.main.revision
    for (const pod of this.store.all(pods)) if (!pod.spec!.nodeName) this.store.remove(pods, pod)
  }

  restartAgent(): void {
    this.#granted = new Set()
    this.#seen = new Set()
    this.#pending = undefined
    for (const [uid, container] of this.containers) {
      container.source = undefined
      if (container.phase === 'Pending') this.containers.delete(uid)
    }
  }

  powerOff(): void {
    this.restartAgent()
    this.isOn = false
    for (const one of this.containers.values())
      if (one.phase === 'Running') one.phase = isOfJob(one.pod) ? 'Failed' : 'Pending'
  }

  /** Takes the pending step, or decides on one after `failed` others. Returns whether there was a step. */
  reconcile(failed = 0): boolean {
    const pending = this.#pending
    this.#pending = undefined
    if (pending) this.#take(pending.step, pending.target)
    else {
      const { facts, target } = this
      this.#seen = seenNow(facts)
      const [step] = plan(facts).drop(failed)
      if (!step) return false
      if (step.needsMain) this.catchUp()
      if (step.type === 'record' && step.revokes) this.#granted.delete(step.revokes)
      if (step.type === 'kill') this.#take(step, target)
      else if (!step.needsMain || plan(this.facts).some(({ id }) => id === step.id)) this.#pending = { step, target }
    }
    return true
  }

  #take(step: Step, target: ToyStore): void {
    this.shop.note(`${this.name}: ${step.id}`)
    if (step.type === 'write') target.commit(step.writes)
    else if (step.type === 'delete') target.deletePod(step.pod)
    else if (step.type === 'kill') {
      this.#granted.delete(step.uid)
      this.#remove(step.uid)
    } else if (this.shop.commit(step.changes) && step.grants) this.#granted.add(step.grants)
    if (step.type === 'write') this.catchUp()
  }

  work(): void {
    const { store, containers, shop } = this
    for (const pod of store.all(pods)) {
      if (pod.spec!.nodeName === this.name)
        containers.set(uidOf(pod), { phase: 'Pending', ...containers.get(uidOf(pod)), pod, source: store })
    }
    for (const [uid, container] of containers) {
      const { pod, source } = container
      const held = shop.records.get<PodRecord>(`pods/${namespace}/${nameOf(pod)}`)?.value
      const stored = same(this.target, pods, pod)
      const isOrphan = store === this.main && !stored && !(held?.uid === uid && held.copy)
      if (isDeleting(pod)) this.target.deletePod(pod, true)
      if (isDeleting(pod) || (!same(store, pods, pod) && (source === store || isOrphan))) this.#remove(uid)
      else if (container.phase === 'Pending') {
        if (!source || !isActive(pod) || !this.#granted.has(uid) || held?.uid !== uid) continue
        shop.starting(pod, this)
        container.phase = 'Running'
      } else if (source && stored && !isFinished(stored) && phaseOf(stored) !== container.phase)
        this.target.put(pods, { ...stored, status: { phase: container.phase } })
    }
  }

  finishJobs(): void {
    for (const container of this.containers.values())
      if (container.phase === 'Running' && isOfJob(container.pod)) container.phase = 'Succeeded'
  }

  #remove(uid: string): void {
    const container = this.containers.get(uid)
    if (container?.phase === 'Running') this.shop.stopping(container.pod)
    this.containers.delete(uid)
  }
}
