import { expect, spyOn, test } from 'bun:test'
import { MemoryLinkNetwork } from '../link/test/memory-links.ts'
import { silentLogger } from '../logger/logger.ts'
import { Checkpoints, compareChecksums, StateChecksum } from './checksum.ts'
import { ChecksumExchange } from './replicated/checksum-exchange.ts'
import { State } from './state.ts'
import { put } from './test/put.ts'

test('it follows every change, and is that of the entries alone', () => {
  const state = new State()
  const empty = state.checksum
  state.apply(1, 1, put('a', '1'))
  const one = state.checksum
  state.apply(2, 1, put('b', '1', { ttlMs: 10 }))
  state.apply(3, 1, put('a', '2'))
  expect(new Set([empty, one, state.checksum]).size).toBe(3)
  const restored = new State()
  const entries = ['b', 'a'].map((key) => state.get(key)!)
  restored.restore({ entries, recent: [], revision: 3, timeMs: 3, term: 1 })
  expect(restored.checksum).toBe(state.checksum)
  state.apply(20, 1, put('a', null))
  expect(state.checksum).toBe(empty)
})

test('it equals the recorded checksum, because nodes of two releases compare it', () => {
  const sum = new StateChecksum()
  for (const length of [0, 3, 4, 3301, 16_384, 40_002]) {
    const value = Uint8Array.from({ length }, (_, at) => at * at + (at >> 8))
    sum.add({ key: 'a', value, revision: 2, created: 1, expiresMs: 0 })
  }
  expect(sum.value).toBe(657_389_679)
})

test('each kind of difference shows', () => {
  const sums = new Set<number>()
  for (const [key, value, ttlMs] of [
    ['a', '1', undefined],
    ['b', '1', undefined],
    ['a', '2', undefined],
    ['a', '1\0', undefined],
    ['a', '1', 5],
  ] as const) {
    const state = new State()
    state.apply(1, 1, put(key, value, { ttlMs }))
    sums.add(state.checksum)
  }
  expect(sums.size).toBe(5)
})

test('checkpoints are where a minute begins, after a restart from the next one on', () => {
  const checkpoints = new Checkpoints()
  const at = (position: number, timeMs: number) => checkpoints.before(position, timeMs, position * 10)
  expect(at(0, 0)).toBeUndefined()
  expect(at(1, 59_999)).toBeUndefined()
  expect(at(2, 60_000)).toEqual({ position: 2, checksum: 20 })
  expect(at(3, 61_000)).toBeUndefined()
  expect(at(4, 600_000)).toEqual({ position: 4, checksum: 40 })
  const restarted = new Checkpoints()
  expect(restarted.before(3, 61_000, 1)).toBeUndefined()
  expect(restarted.before(4, 600_000, 40)).toEqual({ position: 4, checksum: 40 })
})

test('most are right; of two the leader', () => {
  const cases: [number, Record<string, number>, string | null, string][] = [
    [1, { b: 1, c: 1 }, 'b', 'agrees'],
    [1, { b: 2, c: 2 }, 'a', 'differs'],
    [1, { b: 1, c: 2 }, 'c', 'agrees'],
    [1, { b: 2 }, 'b', 'differs'],
    [1, { b: 2 }, 'a', 'agrees'],
    [1, { b: 2 }, null, 'agrees'],
    [1, { b: 2, c: 3 }, 'c', 'differs'],
    [1, {}, 'b', 'agrees'],
  ]
  for (const [own, others, leader, expected] of cases) {
    const verdict = compareChecksums({ id: 'a', checksum: own }, new Map(Object.entries(others)), leader)
    expect(`${own} ${JSON.stringify(others)} ${leader}: ${verdict}`).toEndWith(expected)
  }
})

test('a node whose apply went another way is stopped, the others go on', async () => {
  const network = new MemoryLinkNetwork()
  const ids = ['1', '2', '3']
  const stopped = Promise.withResolvers<string>()
  const wrong: string[] = []
  const nodes = ids.map((id) => {
    network.setSite(id, 'office')
    const links = network.join(id)
    const exchange = new ChecksumExchange({
      links,
      generation: 1,
      leader: () => '1',
      logger: silentLogger,
      differs(reason) {
        wrong.push(id)
        stopped.resolve(reason)
      },
    })
    links.setPeers(new Map(ids.map((peer) => [peer, { udp: [], webSocket: [] }])))
    return { id, exchange, state: new State(), checkpoints: new Checkpoints() }
  })
  network.settle()
  for (let at = 0; at < 30; at++) {
    for (const { id, exchange, state, checkpoints } of nodes) {
      const checkpoint = checkpoints.before(at, at * 10_000, state.checksum)
      if (checkpoint !== undefined) exchange.reached(checkpoint)
      // Planted: node 3 takes something from its own surroundings.
      const value = id === '3' && at === 9 ? `${Math.random()}` : `${at}`
      state.apply(at * 10_000, 1, put(`k${at}`, value, { id: { origin: 'test', counter: at } }))
    }
  }
  expect(await stopped.promise).toContain('so the node stops')
  expect(new Set(wrong)).toEqual(new Set(['3']))
})

test('sites compare the first checkpoint after a pause', async () => {
  const network = new MemoryLinkNetwork()
  const ids = ['1', '2', '3']
  const stopped = Promise.withResolvers<string>()
  const exchanges = ids.map((id) => {
    network.setSite(id, `site-${id}`)
    const links = network.join(id)
    const exchange = new ChecksumExchange({
      links,
      generation: 1,
      leader: () => '1',
      logger: silentLogger,
      differs: stopped.resolve,
    })
    links.setPeers(new Map(ids.map((peer) => [peer, { udp: [], webSocket: [] }])))
    return exchange
  })
  network.settle()
  const reach = (position: number) => {
    for (const [at, exchange] of exchanges.entries()) exchange.reached({ position, checksum: at === 2 ? 1 : 0 })
  }
  reach(1)
  const laterMs = performance.now() + 330_000
  const now = spyOn(performance, 'now').mockReturnValue(laterMs)
  reach(2)
  now.mockRestore()
  expect(await stopped.promise).toStartWith('after 2 operations')
})

test.each([
  [[0, 1], false],
  [[0, 2, 1], false],
  [[0, 0, 1], true],
])('with the checksums %j, the last node may replace its state: %p', async (checksums, expected) => {
  const network = new MemoryLinkNetwork()
  const heardAll = Promise.withResolvers<void>()
  let isOutvoted = false
  const exchanges = checksums.map((_, at) => {
    const links = network.join(`${at}`)
    const outvoted = () => {
      isOutvoted ||= at === checksums.length - 1
    }
    const differs = (reason: string): void => {
      if (at === checksums.length - 1 && reason.includes(`${at} peers`)) heardAll.resolve()
    }
    const exchange = new ChecksumExchange({
      links,
      generation: 1,
      leader: () => '0',
      logger: silentLogger,
      differs,
      outvoted,
    })
    links.setPeers(new Map(checksums.map((_, peer) => [`${peer}`, { udp: [], webSocket: [] }])))
    return exchange
  })
  network.settle()
  for (const [at, exchange] of exchanges.entries()) exchange.reached({ position: 0, checksum: checksums[at]! })
  await heardAll.promise
  expect<boolean>(isOutvoted).toBe(expected)
})
