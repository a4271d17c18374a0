import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { uidOf } from '../../../../../control/object/meta.ts'
import type { Writes } from '../../../../data/volumes/test/simulator/world.ts'
import { appOf } from '../simulator/objects.ts'
import type { Server } from './server.ts'
import type { Shop } from './shop.ts'

export const writeEveryMs = 500
/** From the worker's decision until the container's process runs. */
const containerStartMs = 2000

/** What the client has seen since `Client.reset`. */
interface Observed {
  /** The longest time without an acknowledgement. */
  outageSeconds: number
  /** The most acknowledged writes that went missing at once, as the time that it took to make them. */
  lostSeconds: number
  moves: number
  hadTwoWriters: boolean
}

const nothing: Observed = { outageSeconds: 0, lostSeconds: 0, moves: 0, hadTwoWriters: false }

/** Writes to every database process that runs, wherever it is, and records each acknowledgement. */
export class Client {
  observed = { ...nothing }
  /** The server that acknowledged the last write. */
  writer: Server | undefined
  /** Set by the scenes in which the product does not promise one writer. */
  allowsTwoWriters = false
  readonly #startedMs = new WeakMap<Pod, number>()
  #writerStartedMs = 0
  #acknowledged: Writes = 0n
  #acknowledgedMs = 0
  #next: Writes = 1n

  constructor(private readonly shop: Shop) {}

  get isServed(): boolean {
    return this.writer !== undefined && performance.now() - this.#acknowledgedMs <= writeEveryMs
  }

  reset(): void {
    this.observed = { ...nothing }
  }

  write(): void {
    const { shop, observed } = this
    const nowMs = performance.now()
    observed.outageSeconds = Math.max(observed.outageSeconds, (nowMs - this.#acknowledgedMs) / 1000)
    const running = shop.servers.flatMap((server) =>
      [...server.containers.values()]
        .filter((pod) => appOf(pod) === 'db' && !server.frozen.has(uidOf(pod)))
        .map((pod) => ({ server, pod })),
    )
    // With grants, the successor on a mirror does not wait for the watchdog.
    const mayOverlap =
      shop.shape.mode === 'mirrored' &&
      running.some(({ server: { guard } }) => guard.isHung && guard.files.order?.usesGrants)
    if (running.length > 1 && shop.isGuarded && !mayOverlap) this.#violated('two pods run')
    for (const { server, pod } of running) {
      if (shop.isGuarded && shop.isFenced(server) && !server.mirror.hasPermit)
        this.#violated(`${server.name} runs its pod although it is fenced`)
      const startedMs = this.#startedMs.get(pod) ?? nowMs
      this.#startedMs.set(pod, startedMs)
      if (nowMs - startedMs >= containerStartMs) this.#writeOn(server, startedMs)
    }
  }

  #writeOn(server: Server, startedMs: number): void {
    const image = server.images.own
    if (!image?.isMounted || server.faults.isDiskDown) return
    this.#next <<= 1n
    if (!image.record.isLayered) {
      image.data! |= this.#next
      return void this.#acknowledge(server, startedMs, this.#next, image.data!)
    }
    const { mirror } = image
    if (image.isBroken) return
    mirror.inFlight ||= this.#next
    const write = mirror.inFlight
    if (mirror.flush(server.mirror.isPeerReachable)) this.#acknowledge(server, startedMs, write, mirror.data)
  }

  #acknowledge(server: Server, startedMs: number, write: Writes, data: Writes): void {
    const { observed, shop } = this
    if (startedMs < this.#writerStartedMs) {
      observed.hadTwoWriters = true
      this.#violated(`${server.name} writes after its successor`)
    }
    if (!this.isServed) shop.world.note('client served', server.name)
    if (this.writer && this.writer !== server) observed.moves++
    const lost = this.#acknowledged & ~data
    const seconds = (lost.toString(2).replaceAll('0', '').length * writeEveryMs) / 1000
    observed.lostSeconds = Math.max(observed.lostSeconds, seconds)
    if (!this.allowsTwoWriters && lost) {
      shop.world.note('writes lost', `${seconds} s`)
      if (seconds > shop.maxLossSeconds) shop.world.fail('loss within maxLoss', `${seconds} s on ${server.name}`)
    }
    this.writer = server
    this.#writerStartedMs = startedMs
    this.#acknowledged = (this.#acknowledged & data) | write
    this.#acknowledgedMs = performance.now()
  }

  #violated(detail: string): void {
    if (!this.allowsTwoWriters) this.shop.world.fail('one writer', detail)
  }
}
