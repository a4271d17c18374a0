import { seededRandom } from '../../../test/random/random.ts'
import type { Acknowledgement, Frame } from '../frame.ts'
import { encodeFrame } from '../frame-codec.ts'
import { Link } from '../link.ts'
import type { PathTraits } from '../open-path.ts'

type Side = 'a' | 'b'

interface PairOptions {
  /** `udx` tells the link what was delivered, as UDX does. */
  transport: 'udx' | 'websocket'
  rttMs?: number
  /** The share of packets that are lost and sent again after a timeout, holding up those behind them. */
  loss?: number
  /** The ends that see the path as local. */
  local?: Side[]
}

/** One end of a `SimulatedPair`. */
class End {
  readonly link: Link
  /** The frames written, with their sizes. */
  frames: { kind: string; bytes: number; atMs: number }[] = []
  readonly messages: string[] = []
  /** `opened`, `closed`, `idle` for a graceful close, and the reasons for closed connections. */
  readonly events: string[] = []
  onMessage: ((text: string) => void) | undefined
  inFlight = 0
  receivedPackets = 0
  lastArrivalMs = 0

  constructor(self: Side, peer: Side) {
    const protocols = [
      { name: 'control', priority: 'control' },
      { name: 'bulk', priority: 'bulk' },
    ] as const
    this.link = new Link({ self, peer, process: self.repeat(32), protocols, giveUpMs: 60_000 })
  }

  get kinds(): string[] {
    return this.frames.map(({ kind }) => kind)
  }

  send(text: string, lane: 'control' | 'bulk' = 'control'): void {
    this.link.send({ protocol: lane === 'control' ? 0 : 1, queuedBytes: 0 }, Buffer.from(text))
  }
}

/** Two links in virtual time, over connections with latency and loss. End a chooses the paths. */
export class SimulatedPair {
  nowMs = 1000
  readonly a = new End('a', 'b')
  readonly b = new End('b', 'a')
  /** Connections that drop everything. */
  readonly silent = new Set<number>()
  readonly #options: PairOptions
  readonly #random = seededRandom(1)
  readonly #events: { atMs: number; run(): void }[] = []

  constructor(options: PairOptions) {
    this.#options = options
  }

  /** Opens a connection, lets the ends settle, and forgets the frames of that. */
  connect(id: number, traits: Partial<PathTraits> = {}): this {
    const kind = this.#options.transport === 'udx' ? 'udp' : 'websocket'
    for (const side of ['a', 'b'] as const) {
      this[side].link.open(id, { kind, isLocal: this.#options.local?.includes(side) ?? false, ...traits }, this.nowMs)
    }
    this.pass(4000)
    this.a.frames = []
    this.b.frames = []
    return this
  }

  after(delayMs: number, run: () => void): void {
    this.#events.push({ atMs: this.nowMs + delayMs, run })
    this.#events.sort((one, other) => one.atMs - other.atMs)
  }

  pass(ms: number): this {
    const endMs = this.nowMs + ms
    for (;;) {
      this.#pump(this.a, this.b)
      this.#pump(this.b, this.a)
      const eventMs = this.#events[0]?.atMs ?? Number.POSITIVE_INFINITY
      const nextMs = Math.min(this.a.link.deadlineMs(), this.b.link.deadlineMs(), eventMs)
      this.nowMs = Math.max(this.nowMs, Math.min(nextMs, endMs))
      if (nextMs > endMs) return this
      if (eventMs === nextMs) this.#events.shift()!.run()
    }
  }

  #pump(end: End, other: End): void {
    const { link } = end
    const isAll = this.#options.transport === 'udx'
    this.#run(end, other)
    for (let frame = link.take({ bytes: 0, isAll }, this.nowMs); frame;) {
      this.#write(end, other, link.active!.id, frame, link.acknowledgement)
      frame = link.take({ bytes: 0, isAll }, this.nowMs)
    }
    const delivery = { isComplete: end.inFlight === 0, receivedPackets: end.receivedPackets, rttMs: 0 }
    link.advance(this.nowMs, isAll ? delivery : undefined)
    this.#run(end, other)
  }

  #run(end: End, other: End): void {
    for (const effect of end.link.takeEffects()) {
      if (effect.kind === 'write') this.#write(end, other, effect.path, effect.frame, effect.acknowledgement)
      else if (effect.kind === 'close') {
        end.events.push(effect.reason)
        this.#transmit(end, effect.path, () => other.link.lost(effect.path, 'closed there', this.nowMs))
      } else if (effect.kind === 'message') {
        end.messages.push(`${effect.message}`)
        end.onMessage?.(`${effect.message}`)
      } else if (effect.kind === 'closed' && effect.isIdle) end.events.push('idle')
      else if (effect.kind !== 'changed') end.events.push(effect.kind)
    }
  }

  #write(end: End, other: End, path: number, frame: Frame, acknowledgement: Acknowledgement): void {
    const bytes = encodeFrame(frame, acknowledgement)
    end.frames.push({ kind: frame.kind, bytes: bytes.length, atMs: this.nowMs })
    end.inFlight++
    this.#transmit(end, path, () => {
      other.receivedPackets++
      other.link.receive(path, bytes, this.nowMs)
      this.after(this.#rttMs / 2, () => {
        end.inFlight--
        end.receivedPackets++
      })
    })
  }

  #transmit(from: End, path: number, arrive: () => void): void {
    if (this.silent.has(path)) return
    let delayMs = this.#rttMs / 2
    for (let timeoutMs = 1.5 * this.#rttMs; this.#random() < (this.#options.loss ?? 0); timeoutMs *= 2) {
      delayMs += timeoutMs
    }
    from.lastArrivalMs = Math.max(from.lastArrivalMs, this.nowMs + delayMs)
    this.after(from.lastArrivalMs - this.nowMs, arrive)
  }

  get #rttMs(): number {
    return this.#options.rttMs ?? 40
  }
}
