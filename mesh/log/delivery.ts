import type { Duplex } from 'streamx'
import type { Logger } from '../logger/logger.ts'
import type { Entry, LogPosition, NodeId } from '../raft/entry.ts'
import type { AdoptedState } from './adopted-state.ts'
import { UpgradeNeeded } from './codec/feature-level.ts'
import type { CommittedBlock } from './committed-log.ts'
import type { Operations } from './operations/operations.ts'

interface DeliveryOptions {
  operations: Operations
  logger: Logger
  leader(): NodeId | null
  openReplication(leader: NodeId | null): Promise<Duplex>
  state?: AdoptedState
  /** Throws when the log is closed or has failed. */
  assertOpen(): void
  /** Peers gave everything up to there; it is durable and delivered. */
  fed(position: LogPosition): void
  /** What peers gave cannot be delivered: nothing can any more. */
  failed(error: Error): void
}

/** Between two tries to fetch operations. */
const fetchPauseMs = 500

/** Committed blocks on their way to the subscriber, from the Raft log or from peers: one thing after the other. */
export class Delivery {
  readonly #options: DeliveryOptions
  readonly #operations: Operations
  #deliver: ((blocks: CommittedBlock[]) => Promise<void>) | undefined
  #from = 0
  #turn: Promise<void> = Promise.resolve()
  /** The subscriber's begin, once it has asked for it: done in its turn, or in one before that cannot do without. */
  readonly #subscription = Promise.withResolvers<() => Promise<void>>()

  constructor(options: DeliveryOptions) {
    this.#options = options
    this.#operations = options.operations
    this.#subscription.promise.catch(() => {})
  }

  subscribe(from: number, deliver: (blocks: CommittedBlock[]) => Promise<void>): Promise<void> {
    let begun: Promise<void> | undefined
    const begin = () => {
      begun ??= this.#begin(from, deliver)
      return begun
    }
    this.#subscription.resolve(begin)
    return this.#next(begin)
  }

  apply(entries: readonly Entry[]): Promise<void> {
    return this.#next(async () => {
      await this.#finishFetch()
      await this.#hand(await this.#operations.append(entries))
    })
  }

  /** Fetches operations up to at least this length and delivers them; tries again while no peer gives them. Throws UpgradeNeeded. */
  install(length: number): Promise<void> {
    return this.#next(async () => {
      await this.#finishFetch()
      await this.#fetch(length)
    })
  }

  /**
   * Stores and delivers operations that a peer has pushed. They are synced first: a learner has no Raft log that could
   * restore them, and its state must not be ahead of its operations after a power cut.
   */
  take(first: number, operations: readonly Uint8Array[]): Promise<void> {
    const taken = this.#next(async () => {
      await this.#finishFetch()
      const blocks = await this.#operations.appendStored(first, operations)
      await this.#operations.flush()
      await this.#hand(blocks)
      this.#options.fed({ index: this.#operations.length, term: this.#operations.lastTerm })
    })
    taken.catch((error: Error) => this.#options.failed(error))
    return taken
  }

  /** Nobody subscribes any more: what waits for it fails. */
  end(): void {
    this.#subscription.reject(new Error('the log is closed'))
  }

  /** Resolves when what is under way is done. */
  async settled(): Promise<void> {
    await this.#turn.catch(() => {})
  }

  async #begin(from: number, deliver: (blocks: CommittedBlock[]) => Promise<void>): Promise<void> {
    for await (const blocks of this.#operations.pages(from)) await deliver(blocks)
    this.#deliver = deliver
    this.#from = from
  }

  #next(act: () => Promise<void>): Promise<void> {
    this.#turn = this.#turn.then(act)
    return this.#turn
  }

  /** Operations can only be appended when none before them is missing. */
  async #finishFetch(): Promise<void> {
    if (!this.#operations.isWritable) await this.#fetch(this.#operations.announcedLength)
  }

  /** What the subscriber asked for; after a crash it may be ahead of the operations, which are applied again from the log. */
  async #hand(blocks: CommittedBlock[]): Promise<void> {
    const due =
      blocks[0] !== undefined && blocks[0].index >= this.#from
        ? blocks
        : blocks.filter(({ index }) => index >= this.#from)
    if (due.length > 0) await this.#deliver?.(due)
  }

  async #fetch(length: number): Promise<void> {
    const { logger, leader, openReplication, state, assertOpen } = this.#options
    let from = this.#operations.length
    while (this.#operations.length < Math.max(length, from) || !this.#operations.isWhole) {
      assertOpen()
      try {
        const adopted = await this.#adoptState()
        from = adopted ?? from
        const stream = await openReplication(leader())
        await this.#operations.fetch(stream, adopted === undefined ? [] : await state?.wanted())
        const { length: fetched } = this.#operations
        // Its disk may be behind what it has committed: asked again at once, it would have no time to get there.
        if (fetched < length) throw new Error(`the peer has ${fetched} of ${length} operations`)
      } catch (error) {
        if (error instanceof UpgradeNeeded) throw error
        logger.warn('operations could not be fetched', { error: (error as Error).message })
        await new Promise((resolve) => setTimeout(resolve, fetchPauseMs))
      }
    }
    for await (const blocks of this.#operations.pages(from)) await this.#hand(blocks)
  }

  /** Where no peer has all operations that are missing here any longer, the state itself comes from a peer. */
  async #adoptState(): Promise<number | undefined> {
    const { state, leader, logger } = this.#options
    if (state === undefined) return undefined
    // One that still opens what is here would find another state half way, and no blocks that follow its own.
    await (await this.#subscription.promise)()
    const applied = await state.adopt(leader(), this.#operations.length)
    if (applied === undefined) return undefined
    await this.#operations.skipTo(applied)
    this.#from = applied
    logger.info('the state is copied from a peer', { operations: applied })
    return applied
  }
}
