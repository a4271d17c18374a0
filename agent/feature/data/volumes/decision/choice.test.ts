import { expect, test } from 'bun:test'
import type { Place } from '../shared/place.ts'
import { choose, type Need } from './choice.ts'

type Facts = Partial<Place>
const at = (epoch: number, sequence: number, more = {}): Facts => ({ version: { epoch, sequence, ...more } })
const by = (writer: string, lineage: Record<string, number>, epoch = 1) =>
  at(epoch, lineage[writer]!, { writer, lineage })

/** The places are copies on the nodes a, b and c, unless they say otherwise. */
function decide(places: Facts[], need: Partial<Need>): string {
  const inventory = places.map(
    (facts, index): Place => ({ kind: 'copy', state: 'present', node: 'abc'[index], ...facts }),
  )
  const [verb, chosen] = Object.entries(choose(inventory, { accepts: ({ node }) => node === 'a', ...need }))[0]!
  return [verb, ...[chosen].flat().map(({ node }) => node)].join(' ')
}

test.each<[string, Facts, Facts]>([
  ['known', { state: 'damaged' }, { state: 'unread' }],
  ['intact', {}, { state: 'damaged', isCurrent: true }],
  ['current', { ...at(1, 1), isCurrent: true }, at(1, 2)],
  ['a descendant', by('y', { x: 1, y: 2 }), by('x', { x: 1 }, 2)],
  ['later by its counters', at(1, 2), { ...at(1, 1), takenAtMs: 9 }],
  ['not diverged', by('y', { y: 1 }), at(2, 1, { writer: 'x', lineage: { x: 1 }, isDiverged: true })],
  ['of a later epoch', by('y', { y: 1 }, 2), { ...by('x', { x: 1 }), takenAtMs: 9 }],
  ['more recent', { ...at(1, 1), takenAtMs: 2 }, { takenAtMs: 1 }],
  ['more recent, if no version is known', { takenAtMs: 2 }, { takenAtMs: 1 }],
])('the better place is %s', (_, better, worse) => {
  const need: Need = { accepts: () => true, allowedLossSeconds: 'any' }
  expect([decide([better, worse], need), decide([worse, better], need)]).toEqual(['use a', 'use b'])
})

const absent: Facts = { kind: 'image', state: 'absent' }
const current = { isCurrent: true }

test.each<[Facts[], Partial<Need>, string]>([
  [[], {}, 'ask'],
  [[absent], {}, 'wait a'],
  [[{}], {}, 'use a'],
  [[{ state: 'damaged' }], {}, 'ask a'],
  [[{}, absent], {}, 'wait b'],
  [[{}, absent, {}], {}, 'ask c'],
  [[{}, absent], { leaves: () => false }, 'use a'],
  [[{}, absent], { allowedLossSeconds: 60 }, 'wait b'],
  [[{ lossSeconds: 60 }, absent], { allowedLossSeconds: 60 }, 'use a'],
  [[{ lossSeconds: 61 }, absent], { allowedLossSeconds: 60 }, 'wait b'],
  [[current, { kind: 'diverged' }], { allowedLossSeconds: 0 }, 'use a'],
  [[current, { kind: 'diverged' }, { kind: 'trash' }], {}, 'ask b c'],
  [[current, { state: 'unread' }, { kind: 'mirror', state: 'unread' }], {}, 'wait b'],
  [[current, absent, at(1, 1)], {}, 'use a'],
  [[{ ...current, ...at(1, 1) }, {}], {}, 'use a'],
  [[{}, { kind: 'backup' }], {}, 'use a'],
  [[at(2, 2), at(2, 2), at(1, 9)], {}, 'use a'],
  [[at(2, 2), at(2, 3), at(3, 1)], {}, 'ask b c'],
  [[at(2, 2), at(2, 3, { isDiverged: true }), { ...at(1, 1), kind: 'image' }], {}, 'ask c'],
  [[by('x', { x: 5 }), by('y', { y: 1 }), at(1, 1)], {}, 'ask b'],
  [[at(1, 5), by('y', { y: 1 })], {}, 'use a'],
  [[{ isVerifying: true }], {}, 'use a'],
  [[{ isVerifying: true }], { isVerified: true }, 'wait a'],
  [[{}], { isVerified: true }, 'use a'],
])('continuing from the first of %j with %j: %s', (places, need, expected) => {
  expect(decide(places, need)).toBe(expected)
})

test('a copy with an unrelated history does not lose against the number of other copies', () => {
  const places = [by('x', { x: 1 }), by('x', { x: 2 }), by('y', { y: 1 }, 2)]
  expect(decide(places, { accepts: () => true, allowedLossSeconds: 'any' })).toBe('use c')
})
