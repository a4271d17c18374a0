import { expect, test } from 'bun:test'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { beginHandover, cancelHandover, completeHandover, markFlushed } from './handover.ts'
import { type Demand, nextMove } from './move.ts'
import type { NodeFacts } from './node-facts.ts'
import { withPrimary } from './primary-change.ts'
import { alone, copied, mirror, mirrored, nodesOf, outdated, specOf } from './test/samples.ts'

const begun = { ...copied, handover: { to: 'a2' } }
const flushed = (state = copied): VolumeState => ({ ...state, handover: { to: 'a2', flushed: true } })
const stopping: VolumeState = { ...copied, handover: { to: 'a2', flushed: true, shutdownOf: 'evening' } }
const [away, cordoned, wanted] = [{ health: 'away' } as const, { isCordoned: true }, { wanted: 'a2' }]

test.each<[string, VolumeState, Partial<Demand>, Record<string, Partial<NodeFacts>>]>([
  ['begins to a2', copied, wanted, { a2: { freeBytes: 0 } }],
  ['begins to a2', alone, wanted, {}],
  ['begins to a2', mirrored, wanted, {}],
  ['waits', mirrored, { wanted: 'a3' }, {}],
  ['waits', outdated, wanted, {}],
  ['waits', alone, wanted, { a2: { freeBytes: 0 } }],
  ['waits', copied, { wanted: 'a1' }, {}],
  ['waits', copied, { ...wanted, isUsed: true }, {}],
  ['waits', copied, wanted, { a1: away }],
  ['waits', copied, wanted, { a2: { isHolderDown: true } }],
  ['waits', { ...copied, populated: false }, wanted, {}],
  ['waits', { ...copied, trashedAt: 'now' }, wanted, {}],
  ['waits', { ...copied, purged: true }, wanted, {}],
  ['waits', copied, { isIdle: true }, {}],
  ['waits', copied, {}, { a1: cordoned }],
  ['begins to a3', { ...alone, copies: ['b1', 'a2', 'a3'] }, { isIdle: true }, { a1: cordoned, a2: away }],
  ['waits', begun, wanted, {}],
  ['ends on a1', begun, { isUsed: true }, { a1: away }],
  ['ends on a2', flushed(), {}, {}],
  ['ends on a2', flushed(mirrored), {}, {}],
  ['ends on a1', flushed(outdated), {}, {}],
  ['ends on a1', flushed(), {}, { a2: away }],
  ['ends on a1', flushed(), { wanted: 'a3' }, {}],
  ['ends on a1', { ...flushed(), trashedAt: 'now' }, {}, {}],
  ['ends on a2', flushed(), { isUsed: true }, { a1: away }],
  ['waits', flushed(), {}, { a1: away, a2: away }],
  ['waits', stopping, { isUsed: true }, { a1: { bootId: 'evening' } }],
  ['waits', stopping, {}, { a1: away }],
  ['ends on a1', stopping, {}, { a1: { bootId: 'morning' } }],
])('handover %# %s', (expected, state, demand, nodes) => {
  const spec = specOf(1, state.mirror ? 'mirrored' : 'copied')
  const next = nextMove(state, spec, nodesOf('a1 a2 a3 b1', nodes), { isUsed: false, isIdle: false, ...demand })
  expect(!next ? 'waits' : next.handover ? `begins to ${next.handover.to}` : `ends on ${next.primary}`).toBe(expected)
  if (next) expect(next.epoch).toBe(next.handover ? 1 : 2)
})

test('a step that is out of turn does nothing', () => {
  expect(beginHandover(begun, 'copied', 'a3')).toBeUndefined()
  expect(markFlushed(begun, { epoch: 1, to: 'a3' })).toBeUndefined()
  expect(markFlushed(flushed(), { epoch: 1, to: 'a2' })).toBeUndefined()
  expect(completeHandover(flushed(outdated))).toBeUndefined()
  expect(cancelHandover(copied)).toBeUndefined()
})

test('the former primary stays a holder, and is a current mirror only after a handover', () => {
  const next = { ...alone, epoch: 2, primary: 'a2' }
  expect(completeHandover(flushed())).toEqual({ ...next, copies: ['a1'] })
  expect(completeHandover(flushed(mirrored))).toEqual({
    ...next,
    mirror: { ...mirror, peer: 'a1' },
    handedOver: true,
  })
  expect(withPrimary(mirrored, 'a2', 2).mirror).toEqual({ ...mirror, peer: 'a1', state: 'outdated', fencings: 1 })
  expect(withPrimary({ ...alone, copies: ['b1'], retiring: ['a2', 'a3'] }, 'a2', 2)).toEqual({
    ...next,
    copies: ['b1', 'a1'],
    retiring: ['a3'],
  })
})
