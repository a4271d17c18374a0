import { siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { unlessAborted } from '../../../../../mesh/concurrency/unless-aborted.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { namesOf } from '../decision/lineage.ts'
import { type SendState, versionToSend } from './decisions.ts'
import type { Freshness } from './lag.ts'
import type { Ledger } from './ledger.ts'
import { type Inventory, idleCall, offerCall, type StreamHeader } from './peer-rpc.ts'
import { type Progress, runTransfer } from './transfer.ts'
import type { VolumeContext } from './volume-context.ts'

/** What a sender needs of its primary. */
export interface Sending {
  readonly epoch: number
  freshness(): Freshness
  /** The other volumes of the set that have a copy on this node. */
  setStates(node: string): SendState[]
  /** The copy has reported what it has, or an attempt has failed. */
  progressed(): void
}

/** How long a new holder may take to start its volume service and create its image. */
const maxStartMs = 60_000

type NextStream = Pick<StreamHeader, 'name' | 'parent' | 'version'>

export const sendStateOf = ({ versions, primary }: Ledger, node: string): SendState => ({
  versions,
  copy: primary?.copies[node],
})

/** Brings one copy up to date, in one epoch. */
export class Sender {
  error: string | undefined
  progress: Progress | undefined
  /** The seal under which the copy was last seen to lack nothing. */
  confirmedSeal: string | undefined
  readonly #node: string
  readonly #context: VolumeContext
  readonly #primary: Sending
  readonly #reconciler: Reconciler
  readonly #stopped = new AbortController()
  readonly #limit = new RateLimit(() => this.#context.held.volume.spec.policy.rateBytesPerSecond)
  readonly #contactBackoff = new Backoff({ firstMs: 250, maxMs: 30_000 })
  /** A stream that fails again and again must not use up a metered line. */
  readonly #streamBackoff = new Backoff({ firstMs: 250, maxMs: 3600_000 })
  readonly #createdAtMs = performance.now()
  #retryAtMs = 0
  #inventory: Inventory | undefined
  #isOfferDue = true
  /** The last check that `#reportIdle` has sent. */
  #reportedMs: number | undefined

  constructor(context: VolumeContext, primary: Sending, node: string) {
    this.#context = context
    this.#primary = primary
    this.#node = node
    this.#reconciler = new Reconciler({ reconcile: () => this.#run(), failed: () => {}, retry: 30_000 })
  }

  /** The last offer got no answer, so no stream is running. */
  get isAbsent(): boolean {
    return this.error !== undefined && this.#contactBackoff.failures > 0
  }

  /** The copy has never answered, but is not overdue yet. */
  get isStarting(): boolean {
    return !this.#inventory && performance.now() - this.#createdAtMs < maxStartMs
  }

  wake(): void {
    this.#reconciler.wake()
  }

  /** Contacts the copy without back-off, even if it seems to be current. */
  offerNow(): void {
    this.#isOfferDue = true
    this.#retryAtMs = 0
    this.#contactBackoff.reset()
    this.wake()
  }

  stop(): Promise<void> {
    this.#stopped.abort()
    return this.#reconciler.stop()
  }

  async #run(): Promise<Requeue> {
    if (performance.now() < this.#retryAtMs) return this.#retryAtMs - performance.now()
    const { held, store } = this.#context
    let backoff = this.#contactBackoff
    try {
      if (!this.#isOfferDue && !(await this.#next(store.cached))) return this.#reportIdle()
      for (;;) {
        const { seal } = held
        const next = await this.#offer()
        // A failed stream stays reported until another gets further. A failed offer says nothing about the next stream.
        if (!next || this.#streamBackoff.failures === 0) this.error = undefined
        this.confirmedSeal = next ? undefined : seal
        this.#primary.progressed()
        if (!next) return
        backoff = this.#streamBackoff
        await this.#send(next)
        backoff.reset()
        backoff = this.#contactBackoff
        this.error = undefined
      }
    } catch (error) {
      if (this.#stopped.signal.aborted) return
      const message =
        error instanceof UnknownPurposeError
          ? `${this.#node} has not started its volume service yet`
          : (error as Error).message
      if (message !== this.error)
        held.log.info('a copy was not updated; trying again', { node: this.#node, error: message })
      this.error = message
      if (held.seal !== undefined) this.#isOfferDue = true
      const delayMs = backoff.nextMs()
      this.#retryAtMs = performance.now() + delayMs
      this.#primary.progressed()
      return delayMs
    }
  }

  /** Only within the site of a bound namespace, where a message for each check crosses no metered line. */
  get #reportsIdle(): boolean {
    const { held, network } = this.#context
    return siteOwnerOf(held.volume) !== undefined && !network.pathTo(this.#node).isRemote
  }

  #reportIdle(): undefined {
    const { held, network } = this.#context
    const freshness = this.#primary.freshness()
    const checkedMs = freshness.currentUntilMs[freshness.current ?? '']
    if (!this.#reportsIdle || checkedMs === undefined || checkedMs === this.#reportedMs) return
    this.#reportedMs = checkedMs
    idleCall.ask(network.tunnels, network.keyOf(this.#node), { volume: held.name, freshness }).catch(() => {
      // The copy is away, or its release does not know the call. The next check is reported again.
    })
  }

  async #offer(): Promise<NextStream | undefined> {
    const { held, store, network } = this.#context
    const { head, primary } = store.cached
    const keep = Object.entries(primary!.copies).flatMap(([node, { bases }]) => (node === this.#node ? [] : bases))
    const offer = { volume: held.name, lineage: head?.lineage ?? {}, freshness: this.#primary.freshness(), keep }
    this.#isOfferDue = false
    const asked = offerCall.ask(network.tunnels, network.keyOf(this.#node), {
      ...offer,
      reportsIdle: this.#reportsIdle,
    })
    const inventory = await unlessAborted(asked, this.#stopped.signal)
    this.#contactBackoff.reset()
    if ((inventory.spooled?.sizeBytes ?? 0) > (this.#inventory?.spooled?.sizeBytes ?? 0)) this.#streamBackoff.reset()
    this.#inventory = inventory
    return store.edit(async (ledger) => {
      const copy = ledger.primary!.copies[this.#node]!
      copy.newest = inventory.candidates.at(-1)
      if (copy.pending?.name !== inventory.spooled?.name) copy.pending = undefined
      const next = await this.#next(ledger)
      copy.pending = next?.version
      const bases = [...namesOf(inventory.candidates), this.#commonVersion(ledger), copy.pending?.name]
      copy.bases = [...new Set(bases.filter((name) => name !== undefined))]
      return next
    })
  }

  #commonVersion({ versions }: Ledger): string | undefined {
    return namesOf(versions).findLast((name) => this.#inventory?.snapshots.includes(name))
  }

  async #userSnapshots(): Promise<string[]> {
    const { volume, image } = this.#context.held
    const taken = namesOf((volume.status.snapshots ?? []).filter(({ takenAt }) => takenAt))
    return taken.length === 0 ? [] : (await image.snapshotNames()).filter((name) => taken.includes(name))
  }

  async #next(ledger: Ledger): Promise<NextStream | undefined> {
    const state = sendStateOf(ledger, this.#node)
    const parent = this.#commonVersion(ledger)
    const version = versionToSend(state, this.#primary.setStates(this.#node))
    const name = (await this.#userSnapshots()).find((name) => !this.#inventory?.snapshots.includes(name))
    // A user's snapshot goes first, or a busy volume on a slow line would never send it. If it fails, versions still get through.
    const goesFirst = !state.copy?.pending && this.#streamBackoff.failures === 0
    if (name && parent && (!version || goesFirst)) return { name, parent }
    return version && { name: version.name, parent, version }
  }

  async #send(next: NextStream): Promise<void> {
    const { held, holder, network } = this.#context
    const { signal } = this.#stopped
    const path = network.pathTo(this.#node)
    // While a volume is sealed, its pod is waiting.
    const slots = held.seal !== undefined ? undefined : next.parent ? path.incrementalSlots : path.fullSlots
    const limit = () => {
      if (!held.isPrimary) throw new Error(`${holder.nodeName} is no longer the primary`)
      if (held.volume.spec.policy.rateBytesPerSecond !== undefined) return this.#limit
      return held.seal === undefined || path.isRemote ? path.defaultLimit : undefined
    }
    await slots?.acquire(1, signal)
    try {
      const { usedBytes } = await held.image.usage()
      this.progress = { sentBytes: 0, totalBytes: next.parent ? undefined : usedBytes }
      await runTransfer({
        image: held.image,
        header: {
          ...next,
          volume: held.name,
          epoch: this.#primary.epoch,
          usedBytes,
          userSnapshots: next.parent ? undefined : await this.#userSnapshots(),
          ...(path.isRemote && { spoolFrom: 0 }),
        },
        spooled: this.#inventory?.spooled,
        open: () => network.openStream(this.#node),
        limit,
        progress: this.progress,
        signal,
      })
    } finally {
      this.progress = undefined
      slots?.release()
    }
  }
}
