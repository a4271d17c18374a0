import { expect, test } from 'bun:test'
import { mtuSizes } from './path-mtu.ts'
import { StreamEngine } from './stream-engine.ts'

const [overheadBytes, delayMs] = [28, 10]

/** Two engines in virtual time, on a path that silently drops what is too large. */
class Path {
  readonly ends = [0, 1].map(() => new StreamEngine({ nowMs: 0, random: () => 0.5 }))
  readonly mtu = this.ends[0]!.send.mtu
  nowMs = 0
  receivedBytes = 0
  sentBytes = 0
  /** As libudx, which knows no heartbeats with a payload. */
  isPeerOlder = false
  #arrivals: { atMs: number; to: number; datagram: Uint8Array }[] = []

  constructor(public mtuBytes: number) {
    for (const end of this.ends) end.connect(1, overheadBytes)
  }

  /** `tick` runs every 250 ms. */
  run(durationMs: number, tick?: () => void): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; this.nowMs += delayMs) {
      if (this.nowMs % 250 === 0) tick?.()
      while (this.#arrivals[0]?.atMs === this.nowMs) {
        const { to, datagram } = this.#arrivals.shift()!
        this.ends[to]!.receive(datagram, this.nowMs)
      }
      for (const [from, end] of this.ends.entries()) {
        if (end.wantsTurn || (end.deadlineMs() ?? Infinity) <= this.nowMs) end.pump(this.nowMs)
        const { datagrams, payloads } = end.takeEffects()
        for (const { length } of payloads) this.receivedBytes += length
        for (const datagram of datagrams) this.#carry(from, Buffer.from(datagram))
      }
    }
  }

  readonly write = () => this.ends[0]!.write([new Uint8Array(20_000)], this.nowMs)
  readonly sendBeside = () => this.mtu.sent(this.mtu.bytes, this.nowMs, 2 * delayMs, true)

  #carry(from: number, datagram: Buffer): void {
    if (from === 0) this.sentBytes += datagram.length
    if (datagram.length + overheadBytes > this.mtuBytes) return
    const known = this.isPeerOlder && datagram[2] === 32 ? datagram.subarray(0, 20) : datagram
    this.#arrivals.push({ atMs: this.nowMs + delayMs, to: 1 - from, datagram: known })
  }
}

test.each([1500, 1492, 1420, 1399, 1280, 1250])('a path of %d bytes is measured', (bytes) => {
  const path = new Path(bytes)
  path.run(2000, path.write)
  expect(path.mtu).toMatchObject({ isKnown: true, bytes: mtuSizes.find((size) => size <= bytes) ?? 1200 })
})

test('a stream goes on within two seconds when the MTU shrinks, and uses a larger one again later', () => {
  const path = new Path(1500)
  path.run(2000, path.write)
  path.mtuBytes = 1400
  path.write()
  path.run(2000)
  expect(path.receivedBytes).toBe(9 * 20_000)
  expect(path.mtu.bytes).toBe(1400)
  path.mtuBytes = 1500
  path.run(60_000)
  path.run(2000, path.write)
  expect(path.mtu.bytes).toBe(1500)
})

test('traffic beside an idle stream learns of a smaller MTU, and an outage changes nothing', () => {
  const path = new Path(1500)
  path.run(1000, path.sendBeside)
  path.mtuBytes = 0
  path.run(10_000, path.sendBeside)
  expect(path.mtu).toMatchObject({ isKnown: true, bytes: 1500 })
  path.mtuBytes = 1500
  path.run(2000, path.sendBeside)
  path.mtuBytes = 1400
  path.run(2000, path.sendBeside)
  expect(path.mtu).toMatchObject({ isKnown: true, bytes: 1400 })
})

test('acknowledged data needs no probes, and an idle stream sends none', () => {
  const path = new Path(1500)
  path.run(2000, path.write)
  const before = path.sentBytes
  path.run(10_000, path.write)
  path.run(70_000)
  expect(path.sentBytes - before).toBe(40 * (20_000 + Math.ceil(20_000 / 1452) * 20))
  expect(path.ends[0]!.deadlineMs()).toBeUndefined()
})

test('a peer that answers no probes gets small packets, and ever fewer probes', () => {
  const path = new Path(1500)
  path.isPeerOlder = true
  path.run(30_000, path.write)
  expect(path.mtu).toMatchObject({ isKnown: false, bytes: 1200 })
  expect(path.receivedBytes).toBe(120 * 20_000)
  expect(path.sentBytes).toBeLessThan(120 * (20_000 + 18 * 20) + 6 * 3000)
})

test('the other end learns of a smaller MTU before it sends again', () => {
  const path = new Path(1500)
  const other = path.ends[1]!.send.mtu
  other.sent(1500, 0, 2 * delayMs, true)
  path.run(1000, path.sendBeside)
  expect(other.bytes).toBe(1500)
  path.mtuBytes = 1400
  path.run(3000, path.sendBeside)
  expect(other).toMatchObject({ isKnown: true, bytes: 1400 })
})
