import { expect, test } from 'bun:test'
import type { LinkStatus } from '../../../../mesh/link/links.ts'
import { type KnownNeighbours, updateNeighbours } from './known-neighbours.ts'

const known = { b: '192.168.1.3' }
const local: LinkStatus = {
  peer: 'b',
  state: 'connected',
  isLocal: true,
  host: known.b,
  sentBytes: 0,
  receivedBytes: 0,
  wayChanges: 0,
}

test.each<[string, KnownNeighbours, Partial<LinkStatus>, KnownNeighbours]>([
  ['a local link makes a neighbour', {}, {}, known],
  ['it stays while its link is down', known, { state: 'connecting', isLocal: undefined, host: undefined }, known],
  ['it moved to another network with the same subnet', known, { isLocal: false, host: '203.0.113.1' }, {}],
  ['it stays if the link opened before the kernel reported a carrier', known, { isLocal: false }, known],
  ['a member behind a router on this network is none', {}, { host: '192.168.1.254' }, {}],
])('%s', (_, before, link, after) => {
  expect(updateNeighbours(before, [{ ...local, ...link }], () => [known.b])).toEqual(after)
})

test('a removed member is forgotten', () => {
  expect(updateNeighbours(known, [], () => undefined)).toEqual({})
})

test('an announcement without addresses keeps a neighbour, but makes no new one', () => {
  expect(updateNeighbours(known, [], () => [])).toEqual(known)
  expect(updateNeighbours({}, [local], () => [])).toEqual({})
})
