import { RateLimit } from '../../../../mesh/concurrency/rate-limit.ts'
import type { Direction } from '../../../framework/bulk/bulk-transfers.ts'
import { CongestionControl } from './congestion.ts'

export interface UplinkOptions {
  /** The site's limit in bytes per second, or infinite. */
  siteRate(): number
  /** Tells the site's other nodes that this one needs a share. */
  announce(): void
  /** The queueing delay on the way to other sites. Undefined if it cannot be measured. Never rejects. */
  measureDelayMs(): Promise<number | undefined>
}

export const directions: readonly Direction[] = ['download', 'upload']

const sampleMs = 1000
const announceMs = 2000
const shareLifetimeMs = 3 * announceMs
/** After a pause of this length, the next bytes begin a new transfer. */
const idleMs = 10_000
/** Requests and small updates cause no announcement and no probe. */
const smallBytes = 64 * 1024
/** Less than this in a second does not fill any line. */
const minSampleBytes = 8 * 1024

/** This node's use of one direction of the site's uplink. The transferred bytes drive it, so it has no timer. */
export class Uplink {
  totalBytes = 0
  readonly #options: UplinkOptions
  readonly #limit = new RateLimit(() => this.rate)
  /** When each neighbour last announced a transfer. */
  readonly #neighbours = new Map<string, number>()
  #congestion = new CongestionControl()
  #usedMs = Number.NEGATIVE_INFINITY
  #announcedMs = Number.NEGATIVE_INFINITY
  #startBytes = 0
  #sampled = { atMs: 0, totalBytes: 0 }
  #isProbing = false

  constructor(options: UplinkOptions) {
    this.#options = options
  }

  /** This node's present limit in bytes per second, or infinite. */
  get rate(): number {
    const nowMs = performance.now()
    for (const [peer, atMs] of this.#neighbours) if (nowMs - atMs > shareLifetimeMs) this.#neighbours.delete(peer)
    const share = this.#options.siteRate() / (1 + this.#neighbours.size)
    return nowMs - this.#usedMs > idleMs ? share : Math.min(share, this.#congestion.rate)
  }

  usedBy(neighbour: string): void {
    this.#neighbours.set(neighbour, performance.now())
  }

  async *paced(content: Uint8Array): AsyncGenerator<Uint8Array> {
    for await (const piece of this.#limit.paced(content)) {
      this.#count(piece.byteLength, performance.now())
      yield piece
    }
  }

  #count(bytes: number, nowMs: number): void {
    if (nowMs - this.#usedMs > idleMs) {
      this.#congestion = new CongestionControl()
      this.#startBytes = this.totalBytes
      this.#sampled = { atMs: nowMs, totalBytes: this.totalBytes }
    }
    this.#usedMs = nowMs
    this.totalBytes += bytes
    if (this.totalBytes - this.#startBytes < smallBytes) return
    if (nowMs - this.#announcedMs >= announceMs && Number.isFinite(this.#options.siteRate())) {
      this.#announcedMs = nowMs
      this.#options.announce()
    }
    if (nowMs - this.#sampled.atMs >= sampleMs && !this.#isProbing) void this.#sample(nowMs)
  }

  async #sample(nowMs: number): Promise<void> {
    const throughput = (1000 * (this.totalBytes - this.#sampled.totalBytes)) / (nowMs - this.#sampled.atMs)
    this.#sampled = { atMs: nowMs, totalBytes: this.totalBytes }
    if (throughput < minSampleBytes) {
      this.#startBytes = this.totalBytes
      return
    }
    this.#isProbing = true
    this.#congestion.sample(throughput, await this.#options.measureDelayMs())
    this.#isProbing = false
  }
}
