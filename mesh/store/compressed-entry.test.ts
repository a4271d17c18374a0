import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { decode, encode } from 'cbor-x'
import { heldBytes } from '../../test/memory/held-bytes.ts'
import { State } from './state.ts'
import { put } from './test/put.ts'

test('compression changes no entry, event or checksum', () => {
  const [plain, compressed] = [new State(), new State()]
  const transactions = ['a', 'b', null, 'c'].map((letter) => put('key', letter?.repeat(2000) ?? null))
  for (const transaction of transactions) {
    const eventsOf = (state: State) => state.apply(1, 1, transaction).batches[0]!.events.map((event) => ({ ...event }))
    expect(eventsOf(compressed)).toEqual(eventsOf(plain))
    expect(compressed.compress('key', compressed.revision)).toEqual(plain.get('key'))
    expect(compressed.entries().map((entry) => ({ ...entry }))).toEqual(plain.entries())
    expect(decode(encode(compressed.entries()))).toEqual(plain.entries())
    expect(compressed.checksum).toBe(plain.checksum)
  }
})

test('a value stays as it is if it is from another revision, or would hardly shrink', () => {
  const state = new State()
  state.apply(1, 1, put('', '', { changes: [{ key: 'random', value: randomBytes(2000) }] }))
  state.apply(1, 1, put('text', 'x'.repeat(2000)))
  expect([state.compress('random', 1), state.compress('text', 1)]).toEqual([undefined, undefined])
})

test('compressed values take less memory, also in the events of their deletion', () => {
  const state = new State()
  const keys = Array.from({ length: 50 }, (_, number) => `key ${number}`)
  const beforeBytes = heldBytes()
  for (const key of keys) {
    state.apply(1, 1, put(key, 'x'.repeat(1e6)))
    state.compress(key, state.revision)
  }
  expect(heldBytes() - beforeBytes).toBeLessThan(25e6)
  const deletions = keys.map((key) => state.apply(1, 1, put(key, null)))
  expect(heldBytes() - beforeBytes).toBeLessThan(25e6)
  expect(deletions[0]!.batches[0]!.events[0]!.previous).toHaveLength(1e6)
})
