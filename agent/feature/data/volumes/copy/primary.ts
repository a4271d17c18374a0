import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import type { HolderReport } from '../holder/report.ts'
import { type SendState, setOf } from './decisions.ts'
import type { Freshness } from './lag.ts'
import { publishBehind, reportCopies } from './primary-status.ts'
import { listCopies, pruneVersions } from './retention.ts'
import { RoomGuard } from './room-guard.ts'
import { Sender, type Sending, sendStateOf } from './sender.ts'
import { Snapshotter } from './snapshotter.ts'
import type { VolumeContext } from './volume-context.ts'

/** While room is short, versions are taken this often, so that each holds on to less overwritten data. */
const hurriedMs = 3000

/** A volume's primary in one epoch: it takes versions, and runs a sender for each copy. */
export class Primary implements Sending {
  readonly epoch: number
  readonly #context: VolumeContext
  readonly #all: ReadonlyMap<string, Primary>
  readonly #senders = new Map<string, Sender>()
  readonly #snapshotter: Snapshotter
  readonly #guard: RoomGuard
  readonly #reconciler: Reconciler
  /** Separate, because it waits for quorum. */
  readonly #publisher: Reconciler
  #isWoken = true
  /** The seal under which the last version was taken. */
  #finalSeal: string | undefined
  #error: string | undefined

  /** @param all this node's primaries, by volume */
  constructor(context: VolumeContext, all: ReadonlyMap<string, Primary>) {
    this.#context = context
    this.#all = all
    this.epoch = context.held.volume.status.epoch
    this.#snapshotter = new Snapshotter(context, this.epoch)
    this.#guard = new RoomGuard(context)
    this.#reconciler = new Reconciler({
      reconcile: () => this.#run(),
      failed: ({ message }) => {
        if (message !== this.#error)
          context.held.log.warn('the volume was not copied; trying again', { error: message })
        this.#error = message
        this.#isWoken = true
        this.#publisher.wake()
      },
      retry: { firstMs: 500, maxMs: 30_000 },
    })
    this.#publisher = new Reconciler({
      reconcile: () => publishBehind(context, this.#senders, this.freshness()),
      failed: ({ message }) => context.held.log.debug('the lag of the copies was not stored', { error: message }),
      retry: { firstMs: 1000, maxMs: 60_000 },
      delaysWakeAfterFailure: true,
    })
  }

  wake(): void {
    this.#isWoken = true
    this.#reconciler.wake()
  }

  offerNow(node: string): void {
    this.#senders.get(node)?.offerNow()
  }

  async copyNow(nodes: string[], signal: AbortSignal): Promise<void> {
    // A check that is under way may have missed the last writes.
    await this.#reconciler.runNow()
    this.#snapshotter.checkedAtMs = Number.NEGATIVE_INFINITY
    await this.#reconciler.runNow()
    if (this.#error) throw new Error(this.#error)
    const { store } = this.#context
    const sequence = store.cached.head?.sequence ?? 0
    const isBehind = (node: string): boolean => (store.cached.primary?.copies[node]?.newest?.sequence ?? 0) < sequence
    for (const node of nodes.filter(isBehind)) this.offerNow(node)
    while (!signal.aborted && nodes.some((node) => isBehind(node) && this.#senders.get(node)?.isAbsent === false))
      await Bun.sleep(50)
  }

  freshness(): Freshness {
    return this.#snapshotter.freshness()
  }

  setStates(node: string): SendState[] {
    const states = this.#setMembers().map((member) => sendStateOf(member.#context.store.cached, node))
    return states.filter(({ copy }) => copy)
  }

  progressed(): void {
    for (const primary of [this, ...this.#setMembers()]) primary.wake()
    if (this.#context.held.seal !== undefined) this.#context.held.wake()
  }

  isFlushed(to: string): boolean {
    const { seal } = this.#context.held
    const { head, primary } = this.#context.store.cached
    const isConfirmed = seal !== undefined && this.#finalSeal === seal && this.#senders.get(to)?.confirmedSeal === seal
    return isConfirmed && primary?.copies[to]?.newest?.name === head!.name
  }

  report(): Partial<HolderReport> {
    return {
      ...reportCopies(this.#context, this.#senders, this.freshness()),
      ...(this.#error && { error: this.#error }),
    }
  }

  async stop(): Promise<void> {
    void this.#publisher.stop()
    await this.#reconciler.stop()
    await this.#stopSenders([])
  }

  #setMembers(): Primary[] {
    const names = this.#context.store.cached.head?.set ?? []
    return names.flatMap((name) => this.#all.get(name) ?? []).filter((member) => member !== this)
  }

  async #stopSenders(except: readonly string[]): Promise<void> {
    for (const [node, sender] of this.#senders) {
      if (except.includes(node)) continue
      await sender.stop()
      this.#senders.delete(node)
    }
  }

  async #run(): Promise<Requeue> {
    const { held, store } = this.#context
    const { spec, status } = held.volume
    if (!held.isPrimary || status.epoch !== this.epoch) return
    const measureInMs = (await this.#guard.measure()) ?? Number.POSITIVE_INFINITY
    const { room } = this.#guard
    if (room === 'critical' && status.copies.length > 0) {
      await this.#stopSenders([])
      this.#snapshotter.skipCheck()
      if ((await store.load()).versions.length > 0) await this.#guard.dropAll()
      throw new Error(
        'there is no room for the snapshots that copies need: free disk space, delete VolumeSnapshots or enlarge the PVC',
      )
    }
    const everyMs = Math.min(spec.policy.everySeconds * 1000, room === 'low' ? hurriedMs : Number.POSITIVE_INFINITY)
    const dueInMs = () => this.#snapshotter.checkedAtMs + everyMs - performance.now()
    const isDue = dueInMs() <= 0
    if (this.#isWoken || isDue) {
      this.#isWoken = false
      await this.#prune(status.copies)
      if (status.copies.length > 0) await this.#copy(status.copies, isDue)
      this.#error = undefined
      this.#publisher.wake()
    }
    return status.copies.length > 0 ? Math.min(measureInMs, dueInMs()) : undefined
  }

  async #prune(copies: string[]): Promise<void> {
    await this.#stopSenders(copies)
    const isShort = this.#guard.room === 'low'
    const absent = await this.#context.store.edit((ledger) => {
      listCopies(ledger, this.epoch, copies)
      const holdsOldData = (node: string) =>
        ledger.primary!.copies[node]!.bases.some((name) => name !== ledger.head?.name)
      const absent = copies.filter((node) => isShort && this.#senders.get(node)?.isAbsent && holdsOldData(node))
      pruneVersions(
        ledger,
        copies.filter((node) => !absent.includes(node)),
        (node) => this.setStates(node),
      )
      return absent
    })
    if (absent.length > 0) this.#guard.dropped(absent)
  }

  async #copy(copies: string[], isDue: boolean): Promise<void> {
    const { held } = this.#context
    const { seal } = held
    const isFinal = seal !== undefined && seal !== this.#finalSeal
    if (isDue || isFinal) {
      const set = this.#currentSet()
      const hasChanged = await Snapshotter.check(set.map((member) => member.#snapshotter))
      for (const member of set) {
        if (hasChanged) member.wake()
        // The check counts for the whole set, so the other members' own checks may never become due.
        else for (const sender of member.#senders.values()) sender.wake()
      }
    }
    for (const node of copies) {
      if (!this.#senders.has(node)) this.#senders.set(node, new Sender(this.#context, this, node))
      this.#senders.get(node)!.wake()
    }
    this.#finalSeal = seal
    if (isFinal) for (const node of copies) this.offerNow(node)
  }

  #currentSet(): Primary[] {
    const pods = new Map<string, string[]>()
    for (const [name, primary] of this.#all) {
      const { held, store } = primary.#context
      const isReady = held.isPrimary && store.cached.primary?.epoch === primary.epoch
      if (!isReady || held.seal !== undefined || held.volume.status.copies.length === 0) continue
      const writers = held.users().flatMap(({ pod, isWriter }) => (isWriter ? pod.metadata!.uid! : []))
      // The last writes of a pod that has ended still belong together.
      pods.set(name, writers.length > 0 ? writers : [store.cached.head?.set?.join() ?? name])
    }
    return setOf(this.#context.held.name, pods).map((name) => this.#all.get(name) ?? this)
  }
}
