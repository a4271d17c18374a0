/** What the simulator in ../test/simulator does not show. */
import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { geometryFor } from '../../../../../mesh/mirror/geometry.ts'
import type { Header } from '../../../../../mesh/mirror/header.ts'
import { addressOf } from '../../../../network/address/address.ts'
import { fence, force, hasDiverged, markCurrent, mayOffer, type OfferedImage } from './decisions.ts'
import { chooseRoute } from './route.ts'

const state: VolumeState = { epoch: 3, primary: 'a', copies: [], mirror: { peer: 'b', state: 'outdated', fencings: 1 } }
const header: Header = {
  volumeId: 'pv',
  geometry: geometryFor(1),
  imageId: 'own',
  peerId: 'partner',
  epoch: 3,
  outdatedCount: 4,
  isConsistent: true,
  isOutdated: false,
  isAlone: false,
}
const absent = { header, link: 'absent' } as const

test.each<[string, boolean, Partial<Header>, Partial<OfferedImage> | undefined, number?]>([
  ['it has confirmed writes alone', true, { isAlone: true }, { imageId: 'partner' }],
  ['it meets a new primary', false, {}, {}],
  ['a person has since chosen another image', true, {}, {}, 4],
  ['a person has since chosen an unknown image', true, {}, undefined, 4],
  ['another image was forced without quorum', true, {}, { isForced: true }],
  ['a person has chosen its partner', false, {}, { imageId: 'partner', isForced: true }, 4],
  ["it has seen the epoch of the person's choice", false, {}, {}, 3],
  ['it is partly resynchronized', false, { isConsistent: false }, { isForced: true }, 4],
])('whether an image has diverged if %s: %p', (_name, expected, own, offered, confirmedEpoch = 0) => {
  const offer = offered && { epoch: 4, imageId: 'other', isForced: false, ...offered }
  expect(hasDiverged({ ...state, confirmedEpoch }, { ...header, ...own }, offer)).toBe(expected)
})

test('force gives the primary its next count, and a standby or a sealed primary the next epoch', () => {
  expect(force(state, 'a', absent)).toEqual({ epoch: 3, count: 5 })
  expect(force(state, 'a', absent, true)).toEqual({ epoch: 4, count: 1 })
  expect(force(state, 'b', { header: { ...header, isOutdated: true }, link: 'connecting' })).toEqual({
    epoch: 4,
    count: 1,
  })
})

test('force needs a complete image of a holder, and no connection', () => {
  expect(force(state, 'c', absent)).toHaveProperty('refusal')
  expect(force(state, 'b', { header, link: 'resyncing' })).toHaveProperty('refusal')
  expect(force(state, 'b', { ...absent, header: { ...header, isConsistent: false } })).toHaveProperty('refusal')
})

// Another rule or the mirror process makes up for each of the following, so the simulator finds no harm without it.

test('a fencing passes the counts that a force has used', () => {
  expect(fence(state, state, 4)?.mirror?.fencings).toBe(5)
})

test('a mirror becomes current only in the term, and for the peer, that the primary has seen', () => {
  const current = markCurrent(state, state)!
  expect(current.mirror?.state).toBe('current')
  for (const stored of [current, { ...state, epoch: 4 }, { ...state, mirror: { ...state.mirror!, peer: 'c' } }])
    expect(markCurrent(stored, state)).toBeUndefined()
})

test('an offer waits for a standby, the acceptance of a promotion, and the epoch on disk', () => {
  expect(mayOffer(state, absent)).toBe(true)
  for (const change of [{ mirror: undefined }, { promotion: { from: 'b' } }, { epoch: 4 }])
    expect(mayOffer({ ...state, ...change }, absent)).toBe(false)
})

test.each<[string, own: string, peer: string, expected: string | undefined]>([
  ['a shared network', '10.0.0.1/24 203.0.113.1/24', '10.9.0.2 203.0.113.2', '203.0.113.1 203.0.113.2'],
  ['private addresses', '203.0.113.1/32 10.0.0.1/24', '198.51.100.2 10.9.0.2', '10.0.0.1 10.9.0.2'],
  ['one address family', '10.0.0.1/24 fd00::1/64', 'fd01::2', 'fd00::1 fd01::2'],
  ['no address that both hosts have', '172.17.0.1/16 10.0.0.1/24', '172.17.0.1 10.0.0.2', '10.0.0.1 10.0.0.2'],
  ['nothing without a common family', '10.0.0.1/24', 'fd00::2', undefined],
])('a route uses %s', (_name, own, peer, expected) => {
  const addresses = (list: string) => list.split(' ').map((one) => addressOf(one.split('/')[0]!))
  const route = chooseRoute({ own: addresses(own), peer: addresses(peer) }, own.split(' '))
  expect(route && `${route.local} ${route.remote}`).toBe(expected)
})

test("a route does not use a Node's address that the host lacks, as behind NAT", () => {
  const addresses = { own: [addressOf('203.0.113.1')], peer: [addressOf('203.0.113.2')] }
  expect(chooseRoute(addresses, ['10.0.0.1/24'])).toBeUndefined()
})
