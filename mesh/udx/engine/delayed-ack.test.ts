import { expect, test } from 'bun:test'
import { seededRandom } from '../../../test/random/random.ts'
import { AckFlag } from './packet.ts'
import { StreamEngine } from './stream-engine.ts'

const small = new Uint8Array(60)

/** Two engines in virtual time. The second responds to each payload after `respondAfterMs`. */
class Line {
  readonly ends = [0, 1].map(() => new StreamEngine({ nowMs: 0, random: seededRandom(1) }))
  readonly sent: { from: number; atMs: number; types: number }[] = []
  nowMs = 0
  /** May change a datagram, and returns false to drop it. */
  filter = (_datagram: Uint8Array, _from: number) => true
  #events: { atMs: number; run(): void }[] = []

  constructor(
    readonly rttMs: number,
    readonly respondAfterMs: number,
  ) {
    for (const end of this.ends) end.connect(1, 28)
  }

  /** Writes two chunks in one turn, runs until no timer is left, and returns the packets that were sent. */
  request() {
    this.nowMs += 15_000
    this.ends[0]!.write([small], this.nowMs)
    this.ends[0]!.write([small], this.nowMs)
    for (;;) {
      for (const index of [0, 1]) this.#settle(index)
      const deadlines = this.ends.flatMap((end) => end.deadlineMs() ?? [])
      const nextMs = Math.min(...deadlines, ...this.#events.map(({ atMs }) => atMs))
      if (nextMs === Number.POSITIVE_INFINITY) return this.sent.splice(0)
      this.nowMs = nextMs
      const due = this.#events.filter(({ atMs }) => atMs <= nextMs)
      this.#events = this.#events.filter(({ atMs }) => atMs > nextMs)
      for (const { run } of due) run()
    }
  }

  #settle(from: number): void {
    const end = this.ends[from]!
    if (end.wantsTurn || (end.deadlineMs() ?? Number.POSITIVE_INFINITY) <= this.nowMs) end.pump(this.nowMs)
    const { datagrams, payloads } = end.takeEffects()
    if (from === 1 && payloads.length > 0) this.#after(this.respondAfterMs, () => end.write([small], this.nowMs))
    for (const datagram of datagrams) {
      const copy = Uint8Array.from(datagram)
      this.sent.push({ from, atMs: this.nowMs, types: copy[2]! })
      if (this.filter(copy, from)) this.#after(this.rttMs / 2, () => this.ends[1 - from]!.receive(copy, this.nowMs))
    }
  }

  #after(delayMs: number, run: () => void): void {
    this.#events.push({ atMs: this.nowMs + delayMs, run })
  }
}

test.each([0.5, 40, 600])('a request and its response take three packets at a round trip of %d ms', (rttMs) => {
  const line = new Line(rttMs, 10)
  for (let count = 0; count < 50; count++) expect(line.request().map(({ from }) => from)).toEqual([0, 1, 0])
  for (const { send } of line.ends) {
    expect(send.roundTrip.smoothedMs).toBeCloseTo(rttMs, 1)
    expect(send.congestion.minRttMs).toBeCloseTo(rttMs, 1)
  }
})

test('a slow response does not cause a retransmission', () => {
  const line = new Line(0.5, 200)
  for (let count = 0; count < 20; count++) expect(line.request()).toHaveLength(4)
})

test('a peer that does not set the flag is acknowledged at once, with no flag in response', () => {
  const line = new Line(40, 10)
  line.filter = (datagram, from) => {
    if (from === 0) datagram[2]! &= ~AckFlag.ACK_MAY_WAIT
    return true
  }
  const [request, ack] = line.request()
  expect(ack).toEqual({ from: 1, atMs: request!.atMs + 20, types: 0 })
})

test('a lost lone packet is retransmitted little more than one round trip later', () => {
  const line = new Line(600, 10)
  for (let count = 0; count < 20; count++) line.request()
  let packets = 0
  line.filter = () => packets++ > 0
  const [lost, again] = line.request()
  expect(again!.from).toBe(0)
  expect(again!.atMs - lost!.atMs).toBeLessThan(700)
})
