import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { withPrimary } from '../decision/primary-change.ts'
import {
  decline,
  fence,
  force,
  hasDiverged,
  isDuplicate,
  type MirrorDevice,
  type MirrorNote,
  markCurrent,
  mayOffer,
  type PrimaryStep,
  primaryStep,
} from './decisions.ts'
import { parseMetadata } from './metadata.ts'

const current: VolumeState = {
  epoch: 1,
  primary: 'a',
  copies: [],
  mirror: { peer: 'b', state: 'current', fencings: 0, slot: 0 },
}
const outdated = fence(current, current)!
const failedOver = { ...withPrimary(current, 'b', 2), promotion: { from: 'a' } }
const rebooted: MirrorDevice = {
  isPrimary: false,
  disk: 'consistent',
  link: 'down',
  isPeerPrimary: false,
  isPeerBehind: false,
  isFrozen: false,
}
const frozen = { isPrimary: true, link: 'waiting', isFrozen: true } as const

test.each<[string, PrimaryStep, VolumeState, Partial<MirrorDevice>, MirrorNote]>([
  ['frozen', 'fence', current, frozen, {}],
  ['frozen, and "current" may be on its way', 'fence', outdated, frozen, {}],
  ['frozen and fenced', 'resume', outdated, frozen, { aloneEpoch: 1 }],
  ['rebooted', 'fence', current, {}, {}],
  ['rebooted after a fencing', 'promote', outdated, {}, { aloneEpoch: 1 }],
  ['rebooted after the peer shut down', 'promote', current, { isPeerBehind: true }, {}],
  ['rebooted and connected', 'promote', current, { link: 'resyncing' }, {}],
  ['in sync with a replaced peer', 'disconnect', outdated, { isPrimary: true, link: 'in-sync' }, { peer: 'c' }],
  ['taking over', 'disconnect', failedOver, { link: 'waiting' }, {}],
  ['taking over with a ticket', 'decline', failedOver, {}, { ticket: 't' }],
  ['taking over with an outdated disk', 'decline', failedOver, { disk: 'outdated' }, {}],
  ['its disk has failed', 'decline', current, { isPrimary: true, disk: 'failed', link: 'degraded' }, {}],
])('%s: %s', (_name, step, state, device, note) => {
  expect(primaryStep(state, { ...rebooted, ...device }, { peer: state.mirror!.peer, ...note })).toBe(step)
})

test('a fencing loses against a failover, and wins against a late "current"', () => {
  expect(fence(failedOver, current)).toBeUndefined()
  expect(markCurrent(outdated, outdated)?.mirror?.state).toBe('current')
  expect(markCurrent(fence(outdated, outdated)!, outdated)).toBeUndefined()
})

test('a promotion can be declined once, and not after it was accepted', () => {
  const [returned, accepted] = [decline(failedOver, failedOver)!, fence(failedOver, failedOver)!]
  expect(returned).toMatchObject({ epoch: 3, primary: 'a' })
  for (const state of [returned, accepted, outdated]) expect(decline(state, state)).toBeUndefined()
  expect(mayOffer(accepted, rebooted)).toBe(false)
})

test('force needs a whole version and no connection', () => {
  expect(force(current, 'a', { ...rebooted, ...frozen })).toMatchObject({ epoch: 1 })
  expect(force(outdated, 'b', { ...rebooted, disk: 'outdated' })).toMatchObject({ epoch: 2 })
  expect(force(outdated, 'b', { ...rebooted, disk: 'inconsistent' })).toHaveProperty('refusal')
  expect(force(current, 'b', { ...rebooted, link: 'in-sync' })).toHaveProperty('refusal')
})

test('only a version from which the primary does not descend is kept', () => {
  const primary = { current: 'new', earlier: ['common'] }
  expect(hasDiverged(rebooted, { current: 'common', earlier: [] }, primary)).toBe(false)
  expect(hasDiverged(rebooted, { current: 'other', earlier: ['common'] }, primary)).toBe(true)
})

test.each([
  ['consistent', '00000013', '8374026c'],
  ['outdated', '00000001', '8374026b'],
  ['inconsistent', '00000008', '8374026b'],
  ['inconsistent', '00000011', '00000000'],
])('the disk is %s with the flags %s and the magic number %s', (disk, flags, magic) => {
  expect<string>(parseMetadata(Buffer.from('00'.repeat(56) + flags + magic, 'hex')).disk).toBe(disk)
})

test('a former primary keeps its data as diverged unless its mirror had every write', () => {
  const state = { epoch: 2, primary: 'b', copies: ['a'], promotion: { from: 'a' } }
  const [disk, note] = [{ epoch: 2, primaryEpoch: 1 }, { peer: 'b' }]
  expect(isDuplicate(state, 'a', disk, note)).toBe(true)
  expect(isDuplicate(state, 'a', disk, {})).toBe(false)
  expect(isDuplicate(state, 'a', disk, { ...note, aloneEpoch: 1 })).toBe(false)
  expect(isDuplicate(state, 'a', { ...disk, uncheckedEpoch: 1 }, note)).toBe(false)
  expect(isDuplicate({ ...state, confirmedEpoch: 2 }, 'a', { ...disk, sealedAt: '7' }, note)).toBe(false)
  expect(isDuplicate({ ...state, promotion: { from: 'a', forced: true } }, 'a', disk, note)).toBe(false)
})
