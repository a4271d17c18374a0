import { describe, expect, test } from 'bun:test'
import { SimulatedPair } from '../test/simulated-pair.ts'

const hourMs = 3_600_000
const silent = 'the peer stopped answering'

function longestGapMs(frames: { atMs: number }[]): number {
  return Math.max(...frames.slice(1).map(({ atMs }, index) => atMs - frames[index]!.atMs))
}

function answer({ b }: SimulatedPair): void {
  b.onMessage = () => b.send('response')
}

describe.each(['udx', 'websocket'] as const)('a quiet path over %s', (transport) => {
  test('carries a tiny frame at least every 25 s, which needs a pong unless the transport confirms it', () => {
    const { a, b } = new SimulatedPair({ transport, rttMs: 600 }).connect(1).pass(hourMs)
    const round = transport === 'udx' ? [...Array(7).fill('acknowledgement'), 'ping'] : ['ping']
    expect(a.kinds).toEqual(a.kinds.map((_, at) => round[at % round.length]))
    expect(b.kinds).toEqual(a.kinds.filter((kind) => kind === 'ping').map(() => 'pong'))
    expect(a.frames.length).toBeLessThanOrEqual(hourMs / 23_000)
    expect(longestGapMs(a.frames)).toBeLessThanOrEqual(25_000)
    for (const { frames, link } of [a, b]) {
      expect(Math.max(...frames.map(({ bytes }) => bytes))).toBeLessThanOrEqual(8)
      expect(link.active!.keepAlive.rttMs).toBe(600)
    }
  })

  test('carries nothing but the requests and responses if there is one every 15 s', () => {
    const pair = new SimulatedPair({ transport }).connect(1)
    answer(pair)
    for (let count = 0; count < 100; count++) {
      pair.a.send('request')
      pair.pass(15_000)
    }
    expect(new Set([...pair.a.kinds, ...pair.b.kinds])).toEqual(new Set(['data']))
    expect(pair.a.messages).toHaveLength(100)
    expect(pair.b.link.active!.keepAlive.rttMs).toBe(40)
  })

  test('counts as lost within 2.5 s if a request is lost, also right after a response', () => {
    const pair = new SimulatedPair({ transport }).connect(1)
    answer(pair)
    pair.a.send('request')
    pair.pass(100).silent.add(1)
    pair.a.send('request')
    expect(pair.pass(2500).a.link.active).toBeUndefined()
  })

  test('counts as lost within 2.5 s if a request is lost during a routine ping', () => {
    const pair = new SimulatedPair({ transport }).connect(1)
    pair.silent.add(1)
    while (pair.a.frames.length === 0) pair.pass(100)
    pair.a.send('request')
    expect(pair.pass(2500).a.link.active).toBeUndefined()
  })

  test.each(['a', 'b'] as const)('is used again when the peer of %s responds after a stall', (side) => {
    const pair = new SimulatedPair({ transport }).connect(1)
    const [end, peer] = side === 'a' ? [pair.a, pair.b] : [pair.b, pair.a]
    end.lastArrivalMs = pair.nowMs + 10_000
    end.send('first')
    pair.pass(5000)
    expect(end.link.active).toBeUndefined()
    end.send('second')
    pair.pass(120_000)
    expect([end.link.active?.id, end.events, peer.messages]).toEqual([1, ['opened'], ['first', 'second']])
  })

  test.each(['a', 'b'] as const)('gives way to a new connection while it is silent at %s', (side) => {
    const pair = new SimulatedPair({ transport }).connect(1)
    pair.silent.add(1)
    pair[side].send('request')
    const { a, b } = pair.pass(2500).connect(2)
    expect([a.link.active?.id, b.link.active?.id, ...a.messages, ...b.messages]).toEqual([2, 2, 'request'])
  })

  test.each([49, 60, 170])(
    'counts as lost within 32 s if it dies after %d idle s, and is closed 20 s later',
    (idle) => {
      const pair = new SimulatedPair({ transport }).connect(1).pass(idle * 1000)
      pair.silent.add(1)
      pair.pass(32_000)
      expect([pair.a.link.active, pair.b.link.active]).toEqual([undefined, undefined])
      pair.pass(20_000)
      expect([pair.a.events.at(-1), pair.b.events.at(-1)]).toEqual([silent, silent])
    },
  )

  test('survives six hours at 600 ms and 2 % loss, idle or with requests', () => {
    const pair = new SimulatedPair({ transport, rttMs: 600, loss: 0.02 }).connect(1).pass(3 * hourMs)
    answer(pair)
    for (let count = 0; count < (3 * hourMs) / 15_000; count++) {
      pair.a.send('request')
      pair.pass(15_000)
    }
    expect([pair.a.events, pair.b.events]).toEqual([['opened'], ['opened']])
  })

  test('does not let late acknowledgements of small messages stall bulk', () => {
    const pair = new SimulatedPair({ transport }).connect(1)
    for (let round = 0; round < 20; round++) {
      const before = pair.b.messages.length
      const sizes = round % 3 === 0 ? [5000] : [100, 100, 3000, 100, 100, 100]
      for (const size of sizes) pair.a.send('x'.repeat(size), 'bulk')
      expect(pair.pass(100).b.messages.length - before).toBe(sizes.length)
      pair.pass(12_000)
    }
    pair.a.send('x'.repeat(1_000_000), 'bulk')
    expect(pair.pass(1000).b.messages.at(-1)).toHaveLength(1_000_000)
  })

  test('a path in reserve stays open at the same pace, unless it is a circuit', () => {
    const pair = new SimulatedPair({ transport }).connect(1, { kind: 'websocket' }).connect(2, { kind: 'relayed' })
    pair.connect(3, { kind: 'relayed', isCircuit: true }).pass(hourMs)
    expect([2, 3].map((id) => pair.b.link.isAttached(id))).toEqual([true, false])
    expect(pair.a.frames.length).toBeLessThanOrEqual((2 * hourMs) / 22_000)
  })
})

test('over UDX, a one-way message causes no other frame', () => {
  const pair = new SimulatedPair({ transport: 'udx' }).connect(1)
  pair.a.send('news')
  pair.pass(15_000)
  expect([pair.a.kinds, pair.b.kinds]).toEqual([['data'], []])
})

test('a local path is pinged at multiples of 3 s, but only if both ends see it as local', () => {
  const { a } = new SimulatedPair({ transport: 'udx', local: ['a', 'b'] }).connect(1).pass(30_000)
  expect(a.frames.map(({ atMs }) => atMs % 3000)).toEqual(Array(10).fill(0))
  const proxied = new SimulatedPair({ transport: 'websocket', local: ['a'] }).connect(1).pass(30_000)
  expect([proxied.a.link.active!.isLocal, proxied.a.kinds]).toEqual([false, ['ping']])
})
