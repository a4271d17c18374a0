import type { Duplex } from 'streamx'
import type { Clock } from '../../clock/clock.ts'
import { missedPulseMs } from '../../clock/mesh-timing.ts'
import { type IsSecret, MessageCompressor } from '../../compression/message-compressor.ts'
import { Signal } from '../../concurrency/signal.ts'
import { send } from '../../tunnel/tunnel-io.ts'
import { payloadsOf } from '../codec/payload-batch.ts'
import type { CommittedBlock } from '../committed-log.ts'
import { encodeBatch, fullBatchBytes, withLength } from './feed-frame.ts'
import type { Operations } from './operations.ts'

/** How operations are sent to one learner. */
export interface FeedPolicy {
  /** The index of the first operation to send. */
  from: number
  /** On a local network, operations are neither compressed nor delayed. */
  isLocal(): boolean
  /** Whether an operation may wait for the next pulse, unless the learner is reading or writing. */
  mayDelay?(payload: Uint8Array): boolean
  isSecret?: IsSecret
}

interface FeedSenderOptions extends FeedPolicy {
  operations: Operations
  clock: Clock
  /** The learner wants no delays for this long. If this node is a learner too, it has to pass that on. */
  hurried(seconds: number): void
}

/** The longest delay when no pulse comes. */
const maxDelayMs = missedPulseMs
/** Counted for each operation, so that a batch of empty ones has a limit too. */
const overheadBytes = 128

/** Pushes committed operations to a learner, until the stream closes. Each byte from the learner is a request to hurry. */
export class FeedSender {
  readonly #options: FeedSenderOptions
  readonly #stream: Duplex
  readonly #compressor: MessageCompressor
  readonly #wake = new Signal()
  #next: number
  /** Operations before this index are not delayed. The learner may be waiting for those that exist already. */
  #flushTo: number
  #hurryUntilMs = 0

  constructor(stream: Duplex, options: FeedSenderOptions) {
    const { operations, from, clock } = options
    this.#options = options
    this.#stream = stream
    this.#compressor = new MessageCompressor(options.isSecret)
    this.#next = from
    this.#flushTo = operations.length
    const unwatch = operations.onAppend(() => this.#wake.notify())
    stream.on('data', (requests) => {
      const seconds = (requests as Uint8Array).reduce((longest, one) => Math.max(longest, one), 0)
      this.#hurryUntilMs = Math.max(this.#hurryUntilMs, clock.monotonicMs() + 1000 * seconds)
      options.hurried(seconds)
      this.flush()
    })
    // The learner logs why its feed ended.
    stream.on('error', () => {})
    stream.once('close', () => {
      unwatch()
      this.#wake.notify()
    })
    this.#run().catch((error: Error) => stream.destroy(error))
  }

  /** Sends the delayed operations now. */
  flush(): void {
    this.#flushTo = this.#options.operations.length
    this.#wake.notify()
  }

  async #run(): Promise<void> {
    while (!this.#stream.destroying) {
      const blocks = await this.#nextBatch()
      const packed = this.#compressor.pack(encodeBatch(blocks), !this.#options.isLocal())
      await send(this.#stream, Buffer.concat(withLength(packed)))
    }
  }

  async #nextBatch(): Promise<CommittedBlock[]> {
    const { operations, clock, isLocal, mayDelay } = this.#options
    const blocks: CommittedBlock[] = []
    let sizeBytes = 0
    let dueMs = Number.POSITIVE_INFINITY
    while (!this.#stream.destroying && sizeBytes < fullBatchBytes) {
      const nowMs = clock.monotonicMs()
      if (this.#next < operations.length) {
        const block = await operations.get(this.#next++)
        if (block === undefined) throw new Error(`operation ${this.#next - 1} is no longer stored here`)
        blocks.push(block)
        sizeBytes += overheadBytes + block.payload.byteLength
        if (dueMs > nowMs)
          dueMs = mayDelay && payloadsOf(block).every(mayDelay) ? Math.min(dueMs, nowMs + maxDelayMs) : nowMs
      } else if (blocks.length === 0) await this.#wake.next()
      else if (dueMs <= nowMs || blocks[0]!.index < this.#flushTo || nowMs < this.#hurryUntilMs || isLocal()) break
      else await this.#wake.next(dueMs - nowMs)
    }
    return blocks
  }
}
