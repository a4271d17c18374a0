import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { needsFence } from '../../../../control/volume-state/ownership.ts'
import { type MirrorObstacle, whyNotMirrored, withoutDrbd } from './mode.ts'
import type { NodeFacts } from './node-facts.ts'
import { place } from './placement.ts'
import { promote } from './promote.ts'
import { alone, copied, inSync, mirrored, nodesOf, outdated, specOf } from './test/samples.ts'

const spec = { ...specOf(1), prefersMirror: true }
const nodes = nodesOf('a1 a2')
const ready: VolumeState = { ...copied, mirrorReadiness: { a1: 'ready', a2: 'ready' } }
const placed = (state: VolumeState, facts = nodes): VolumeState => place(state, spec, facts, { freeSlot: 0 })

test('a copy becomes an outdated mirror once both holders are ready, and only if the volume prefers that', () => {
  expect(placed(ready)).toEqual(outdated)
  expect(placed(outdated)).toEqual(outdated)
  expect(whyNotMirrored(ready, nodes)).toBeUndefined()
  expect(place(ready, specOf(1), nodes, { freeSlot: 0 })).toEqual(ready)
})

test.each<[MirrorObstacle['code'], VolumeState['mirrorReadiness'], Partial<NodeFacts>]>([
  ['in-use', { a1: 'in-use', a2: 'ready' }, {}],
  ['pending', { a2: 'ready' }, {}],
  ['pending', { a1: 'ready' }, {}],
  ['no-room', { a1: 'in-use', a2: 'no-room' }, {}],
  ['has-snapshots', { a1: 'ready', a2: 'has-snapshots' }, {}],
  ['no-drbd', ready.mirrorReadiness, { modes: ['copied'] }],
  ['encrypted', ready.mirrorReadiness, { alwaysEncrypts: true }],
])('the copy stays with the obstacle %s', (code, mirrorReadiness, a2) => {
  const [state, facts] = [{ ...copied, mirrorReadiness }, nodesOf('a1 a2', { a2 })]
  expect(placed(state, facts)).toEqual(state)
  expect(whyNotMirrored(state, facts)?.code).toBe(code)
})

test('a second server becomes the peer, or a copy if it lacks DRBD', () => {
  expect(placed(alone)).toEqual(outdated)
  expect(placed(alone, nodesOf('a1 a2', { a2: { modes: ['copied'] } }))).toEqual(copied)
})

test('a new volume gets no copy while its mirror waits for a slot', () => {
  expect(place({ ...alone, populated: false }, spec, nodes).copies).toEqual([])
})

test('a mirror becomes a copy for encryption or for a replacement without DRBD, but not for an absence', () => {
  expect(placed(mirrored, nodesOf('a1 a2', { a1: { alwaysEncrypts: true } }))).toEqual({ ...copied, epoch: 2 })
  expect(placed(outdated, nodesOf('a1 a3', { a3: { modes: ['copied'] } }))).toEqual({
    ...alone,
    epoch: 2,
    copies: ['a3'],
  })
  expect(placed(outdated, nodesOf('a1 a2', { a2: { health: 'dead' } }))).toEqual(outdated)
})

test('giving DRBD up ends a flushed handover, and leaves the class mirrored without a promotable replica', () => {
  const moving = { ...mirrored, handover: { to: 'a2', flushed: true } }
  expect(withoutDrbd(moving, spec)).toEqual({ ...copied, epoch: 2 })
  const explicit = withoutDrbd(moving, { mode: 'mirrored' })
  expect(explicit).toEqual({ ...alone, epoch: 2, mirror: { ...outdated.mirror!, fencings: 1 } })
  expect(promote(explicit, 'mirrored', inSync)).toHaveProperty('refusal')
})

test('the stored record decides whether a promotion needs a fence', () => {
  const status = { ...mirrored, primary: 'a2', promotion: { from: 'a1' } }
  expect([copied, mirrored].map((before) => needsFence({ spec, status }, before))).toEqual([true, false])
})

test('a mirror stays beside an encrypting node that holds no volumes, such as an edge node', () => {
  expect(placed(mirrored, nodesOf('a1 a2 a3', { a3: { alwaysEncrypts: true, modes: [] } }))).toEqual(mirrored)
})
