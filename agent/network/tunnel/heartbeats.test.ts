import { expect, test } from 'bun:test'
import { Heartbeats } from './heartbeats.ts'
import { memoryBytes, type TunnelPeer } from './shared.ts'

/** A node whose neighbours send heartbeats as it does, except those in `dead`. */
function nodeWith(count: number, intervalMs: number) {
  const events: string[] = []
  const dead = new Set<string>()
  const inFlight: [string, Buffer][] = []
  const heartbeats = new Heartbeats<{ peer: TunnelPeer }>(
    new Int32Array(memoryBytes / 4),
    ({ name, event }) => events.push(`${name} ${event}`),
    ({ peer }, _index, plain) => inFlight.push([peer.name, plain]),
  )
  const peerAt = (_: unknown, slot: number) =>
    ({ name: `n${slot}`, slot, isNeighbour: true, heartbeat: { intervalMs, index: 0 } }) as TunnelPeer
  heartbeats.setPeers(Array.from({ length: count }, peerAt).map((peer) => ({ peer })))
  let nowMs = 0
  /** Returns the number of wake-ups. */
  const run = (durationMs: number, lateMs = 0) => {
    let ticks = 0
    nowMs += lateMs
    for (const endMs = nowMs + durationMs; nowMs < endMs; ticks++) {
      for (const [name, plain] of inFlight.splice(0)) if (!dead.has(name)) heartbeats.take(name, plain)
      nowMs += heartbeats.tick(nowMs)
    }
    return ticks
  }
  run(20_000)
  return { heartbeats, events, dead, run }
}

test('four neighbours take four wake-ups a second, and none without neighbours', () => {
  const { heartbeats, run, events } = nodeWith(4, 250)
  expect([run(10_000), heartbeats.areFrequent, events]).toEqual([40, true, []])
  heartbeats.setPeers([])
  expect(heartbeats.tick(1e6)).toBe(Number.POSITIVE_INFINITY)
})

test('a neighbour is lost after a second without heartbeats, and back with the next one', () => {
  const { run, events, dead } = nodeWith(4, 250)
  dead.add('n2')
  run(750)
  expect(events).toEqual([])
  run(250)
  expect(events).toEqual(['n2 lost'])
  dead.clear()
  run(250)
  expect(events).toEqual(['n2 lost', 'n2 back'])
})

test('a pause of this machine does not count as silence', () => {
  const { run, events, dead } = nodeWith(1, 250)
  dead.add('n0')
  run(250, 60_000)
  expect(events).toEqual([])
})

test('slow heartbeats are awaited for four of their own intervals', () => {
  const { heartbeats, run, events, dead } = nodeWith(4, 5000)
  dead.add('n0')
  expect([run(15_000), heartbeats.areFrequent, events]).toEqual([3, false, []])
  run(5000)
  expect(events).toEqual(['n0 lost'])
})
