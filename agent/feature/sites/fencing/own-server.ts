import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { GuardLauncher } from './guard/launcher.ts'
import type { Machine } from './machine.ts'
import type { GuardedServer, Order } from './protocol/confirmation.ts'
import { expiredLease, type Hosts } from './protocol/lease.ts'
import { type GuardedPod, isExternal } from './protocol/records.ts'

interface OwnServerOptions extends Pick<Machine, 'files' | 'launcher' | 'freezer'> {
  name: string
  /** The worker's pods that need a guard. None until the worker has started. */
  found(): GuardedPod[]
  isBound(pod: GuardedPod): boolean
  /** The uids of the pods that need no guard for now, because their volumes cannot fail over. */
  released?(): string[]
  hosts(): Hosts | undefined
  ownAddresses(): Hosts | undefined
  grants: GuardedServer['grants']
  log: Logger
}

/** The agent's side of the guard. */
export class OwnServer implements GuardedServer {
  readonly name: string
  readonly uptimeMs = (): number => this.#options.files.nowMs()
  readonly launcher: GuardLauncher
  readonly grants: GuardedServer['grants']
  order: Order | undefined
  readonly #options: OwnServerOptions

  constructor(options: OwnServerOptions) {
    this.#options = options
    this.name = options.name
    this.order = options.files.order
    this.launcher = options.launcher
    this.grants = options.grants
  }

  /** A pod stays guarded while it has a cgroup, even if its object or its PVC is gone. */
  pods(): GuardedPod[] {
    const kept = this.#unreleased.filter(
      (pod) => this.#options.freezer.hasFreezer(pod.freezer) && this.#options.isBound(pod),
    )
    return [...new Map([...kept, ...this.#options.found()].map((pod) => [pod.uid, pod])).values()]
  }

  get hasFault(): boolean {
    return this.#options.files.report?.fault !== undefined
  }

  get resetsHost(): boolean {
    return this.#options.files.report?.resetsHost === true
  }

  /** See `GuardHealth.resetsFor`. */
  get resetsFor(): string[] | undefined {
    return this.resetsHost ? this.guarded.filter(isExternal).map(({ name }) => name) : undefined
  }

  get guarded(): GuardedPod[] {
    return this.order?.pods ?? []
  }

  get #unreleased(): GuardedPod[] {
    const released = (this.guarded.length > 0 && this.#options.released?.()) || []
    return this.guarded.filter(({ uid }) => !released.includes(uid))
  }

  get frozen(): GuardedPod[] {
    const frozen = this.#options.files.report?.frozen ?? []
    return this.guarded.filter(({ freezer }) => frozen.includes(freezer))
  }

  /** Whether a working guard has taken the pod over, and lets it run. */
  isRunnable({ freezer, hasExternalVolumes }: GuardedPod): boolean {
    // The order may have the pod without this mark, as when the previous agent did not guard external volumes.
    if (hasExternalVolumes && !this.guarded.some(isExternal)) return false
    const { report } = this.#options.files
    const isGuarded = this.guarded.some((pod) => pod.freezer === freezer) && report?.guarded.includes(freezer) === true
    return isGuarded && !report.frozen.includes(freezer) && this.launcher.isWorking
  }

  hosts(): Hosts | undefined {
    return this.#options.hosts()
  }

  kill({ name, freezer }: GuardedPod): void {
    if (this.#options.freezer.hasFreezer(freezer))
      this.#options.log.warn('killing what is left of a pod that was replaced', { pod: name })
    this.#options.freezer.killPod(freezer)
  }

  get banned(): GuardedPod[] {
    return this.order?.banned ?? []
  }

  isBanned(uid: string): boolean {
    return this.banned.some((pod) => pod.uid === uid)
  }

  ban(pod: GuardedPod): void {
    // A pod that has not started may still be waiting for its first record.
    if (this.#options.freezer.hasFreezer(pod.freezer) && !this.isBanned(pod.uid))
      this.#write({ ...this.order!, banned: [...this.banned, pod] })
  }

  unban({ uid }: GuardedPod): void {
    this.#write({ ...this.order!, banned: this.banned.filter((pod) => pod.uid !== uid) })
  }

  #write(order: Order): void {
    this.#options.files.writeOrder(order)
    this.order = order
  }

  instruct(order: Order): void {
    // Nothing will confirm these, as after `skein site lost`. The worker starts them again if they are still wanted.
    for (const { uid, freezer } of this.frozen) {
      if (order.pods.some((pod) => pod.uid === uid)) continue
      this.#options.freezer.killPod(freezer)
      this.#options.freezer.thawPod(freezer)
    }
    const ownAddresses = this.#options.ownAddresses() ?? this.order?.ownAddresses
    this.#write({ ...order, ownAddresses, banned: this.banned, peers: this.order?.peers })
    this.keepGuard()
  }

  /** Needs no quorum, because no other server can run these pods. */
  releasePods(): void {
    const pods = this.#unreleased
    if (pods.length < this.guarded.length) this.instruct({ ...this.order!, pods })
  }

  /** Needs no quorum, because a guard may always grant. */
  setPeers(peers: Order['peers']): void {
    if (Bun.deepEquals(peers, this.order?.peers)) return
    this.#write({ pods: [], confirmedMs: expiredLease.confirmedMs, ...this.order, peers })
  }

  /** See `Order.idleMs`. */
  noteIdle(): void {
    if (this.order?.peers?.mayBeQuiet) this.#write({ ...this.order, idleMs: this.uptimeMs() })
  }

  get needsGuard(): boolean {
    return this.guarded.length > 0 || this.order?.peers !== undefined
  }

  exempt(): void {
    this.#options.files.setExempt(true)
  }

  keepGuard(): void {
    // A guard that was killed has left the watchdog armed.
    const { report } = this.#options.files
    if (this.needsGuard || report?.guarded.length || report?.contacts) this.launcher.ensure()
  }
}
