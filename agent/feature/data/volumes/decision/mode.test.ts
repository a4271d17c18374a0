import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { needsFence } from '../../../../control/volume-state/ownership.ts'
import { type MirrorObstacle, whyNotMirrored } from './mode.ts'
import type { NodeFacts } from './node-facts.ts'
import { place } from './placement.ts'
import { alone, copied, mirrored, nodesOf, outdated, specOf } from './test/samples.ts'

const spec = { ...specOf(1), prefersMirror: true }
const nodes = nodesOf('a1 a2')
const ready: VolumeState = { ...copied, mirrorReadiness: { a1: 'ready', a2: 'ready' } }
const placed = (state: VolumeState, facts = nodes): VolumeState => place(state, spec, facts)

test('a copy becomes an outdated mirror once both holders are ready, and only if the volume prefers that', () => {
  expect(placed(ready)).toEqual(outdated)
  expect(placed(outdated)).toEqual(outdated)
  expect(whyNotMirrored(ready, nodes)).toBeUndefined()
  expect(place(ready, specOf(1), nodes)).toEqual(ready)
})

test.each<[MirrorObstacle['code'], VolumeState['mirrorReadiness'], Partial<NodeFacts>]>([
  ['in-use', { a1: 'in-use', a2: 'ready' }, {}],
  ['pending', { a2: 'ready' }, {}],
  ['pending', { a1: 'ready' }, {}],
  ['no-room', { a1: 'in-use', a2: 'no-room' }, {}],
  ['has-snapshots', { a1: 'ready', a2: 'has-snapshots' }, {}],
  ['unsupported', ready.mirrorReadiness, { modes: ['copied'] }],
])('the copy stays with the obstacle %s', (code, mirrorReadiness, a2) => {
  const [state, facts] = [{ ...copied, mirrorReadiness }, nodesOf('a1 a2', { a2 })]
  expect(placed(state, facts)).toEqual(state)
  expect(whyNotMirrored(state, facts)?.code).toBe(code)
})

test('a second server becomes the peer, or a copy if it cannot hold a mirror', () => {
  expect(placed(alone)).toEqual(outdated)
  expect(placed(alone, nodesOf('a1 a2', { a2: { modes: ['copied'] } }))).toEqual(copied)
})

test('a new volume gets its mirror before its first content', () => {
  expect(placed({ ...alone, populated: false })).toEqual({ ...outdated, populated: false })
})

test.each<[string, Partial<NodeFacts>]>([
  ['has lost its support', { modes: ['copied'] }],
  ['has been dead for long', { health: 'dead' }],
])('a mirror stays a mirror if its node %s, and the third server could only hold a copy', (_, a2) => {
  const facts = nodesOf('a1 a2 a3', { a2, a3: { modes: ['copied'] } })
  for (const state of [mirrored, outdated]) expect(placed(state, facts)).toEqual(state)
})

test('a mirror stays if the volume no longer asks for one', () => {
  expect(place(mirrored, { ...specOf(0), prefersMirror: false }, nodes)).toEqual(mirrored)
})

test('a standby that is gone is replaced by another server', () => {
  const replaced = { peer: 'a3', state: 'outdated', fencings: 1 } as const
  expect(placed(outdated, nodesOf('a1 a2 a3', { a2: { health: 'dead' } })).mirror).toEqual(replaced)
  expect(placed(outdated, nodesOf('a1 a3')).mirror).toEqual(replaced)
})

test("a removed Node's mirror ends with a new epoch, once the primary has outdated it", () => {
  expect(placed(mirrored, nodesOf('a1'))).toEqual(mirrored)
  expect(placed(outdated, nodesOf('a1'))).toEqual({ ...alone, epoch: 2 })
})

test('the stored record decides whether a promotion needs a fence', () => {
  const status = { ...mirrored, primary: 'a2', promotion: { from: 'a1' } }
  expect([copied, mirrored].map((before) => needsFence({ spec, status }, before))).toEqual([true, false])
})
