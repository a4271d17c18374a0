import { expect, test } from 'bun:test'
import { nodeSilent } from '../../../../cluster/warnings.ts'
import { warningIdOf } from '../../../../framework/warning.ts'
import { findCauses } from './causes.ts'
import type { NodeFact, Observation, Sighting } from './observation.ts'
import { statesOf } from './states.ts'

type Given = Partial<Observation> & { names?: string; a2?: Partial<NodeFact> }

/** A node's site is its first letter, and o is the home site. */
function seen(silent: string, { names = 'o1 a1 a2 k1', a2, ...fields }: Given = {}): Observation {
  const warnings = silent
    .split(' ')
    .filter(Boolean)
    .map((name) => nodeSilent(name))
  const common = { isVoter: true, isEdge: false, isGone: false }
  return {
    observer: 'o1',
    nowMs: 0,
    hasQuorum: true,
    nodes: names
      .split(' ')
      .map((name) => ({ ...common, name, site: name[0], isInHomeSite: name === 'o1', ...(name === 'a2' && a2) })),
    symptoms: warnings.map((warning) => ({ id: warningIdOf(warning, ''), warning, nodes: [] })),
    uncertain: warnings.map(({ subject }) => subject),
    acknowledged: new Set(),
    impact: () => expect.unreachable(),
    ...fields,
  }
}
const sighted = (...signs: Sighting['sign'][]): Sighting[] =>
  signs.map((sign) => ({ node: 'a2', by: 'a1', sign, sinceMs: 1000 }))
const titlesOf = (one: Observation): string[] => findCauses(one, []).map(({ title }) => title)

test.each<[string, string, Given]>([
  ['up', '', { a2: { verdict: 'dead' }, sightings: sighted('none') }],
  ['starting', '', { a2: { hasNoStatus: true } }],
  ['starting', '', { a2: { hasNoStatus: true, verdict: 'dead' } }],
  ['unknown', '', { uncertain: ['a2'] }],
  ['unknown', '', { a2: { isEdge: true }, hasQuorum: false }],
  ['unknown', 'a2', {}],
  ['dead', 'a2', { a2: { verdict: 'dead' } }],
  ['dead', 'a2', { sightings: sighted('none') }],
  ['dead', 'a2', { sightings: sighted('arp'), a2: { isFenced: true } }],
  ['agent-not-responding', 'a2', { sightings: sighted('none', 'arp') }],
  ['agent-not-responding', 'a2', { sightings: sighted('guard'), a2: { isFenced: true } }],
  ['agent-not-responding', 'a2', { sightings: sighted('arp'), a2: { isFenced: true, verdict: 'dead' } }],
  ['cut-off', 'a1 a2', {}],
  ['cut-off', 'a2', { names: 'o1 a2' }],
  ['lost', 'a1 a2', { a2: { verdict: 'lost' } }],
])('a2 is %s if [%s] is silent, given %j', (state, silent, given) => {
  const one = seen(silent, given)
  expect<string>(statesOf(one).servers.get('a2')!.state).toBe(state)
  expect(findCauses(one, []).some(({ remedy }) => remedy.includes('its power'))).toBe(state === 'dead')
})

test('a server that has yielded because of its disk is not called down', () => {
  const one = seen('a2', { sightings: sighted('arp'), a2: { isFenced: true, hasFailedDisk: true } })
  expect(titlesOf(one)).toEqual(['a2 has a failed data disk'])
  expect(statesOf(one).servers.get('a2')!.state).toBe('agent-not-responding')
})

test('a state begins with the earliest observation of the silence', () => {
  const { servers } = statesOf(seen('a2', { sightings: sighted('arp'), a2: { silentSinceMs: 50_000 } }))
  expect(servers.get('a2')!.since).toBe('1970-01-01T00:00:01.000Z')
})

test.each([true, false])('both of two sites say that the shop is cut off (it has the quorum: %p)', (hasQuorum) => {
  const names = 'o1 a1 a2'
  for (const side of [
    seen('o1', { names, observer: 'a1', hasQuorum }),
    seen('a1 a2', { names, hasQuorum: !hasQuorum }),
  ]) {
    expect(titlesOf(side)).toEqual(['the site a (a1, a2) is cut off'])
    expect(statesOf(side).sites.get('a')!.state).toBe('cut-off')
  }
})

test('a shop that reaches another site is not cut off', () => {
  expect(titlesOf(seen('o1', { observer: 'a1' }))).toEqual(['o1 is cut off'])
})

test('a cut does not hide the death of a neighbour', () => {
  const one = seen('o1 k1 a2', { observer: 'a1', hasQuorum: false, sightings: sighted('none') })
  expect(titlesOf(one)).toEqual(['the site a (a1) is cut off', 'a2 is down'])
})

test('a shop is no longer cut off once the home site is lost', () => {
  const one = seen('o1', { names: 'o1 a1 a2', observer: 'a1' })
  one.nodes[0]!.verdict = 'lost'
  expect(titlesOf(one)).toEqual(['o1 is lost'])
  expect(statesOf(one).sites.get('a')!.state).toBe('up')
})

test('recovery is mentioned only if nothing but the home site is missing', () => {
  const remedyOf = (silent: string, given: Given) =>
    findCauses(seen(silent, { observer: 'a1', hasQuorum: false, ...given }), [])[0]!.remedy
  expect(remedyOf('o1', { names: 'o1 a1 a2' })).toMatch(/^check.*Only if o1 will never run again, see skein recover/)
  expect(remedyOf('o1', { hasQuorum: true })).toContain('see skein site lost, and then skein volumes promote')
  expect(remedyOf('o1 k1', {})).not.toContain('Only if')
  expect(remedyOf('a1 a2', { observer: 'o1' })).not.toContain('Only if')
})

test('a dead edge node is not starting before the leader misses it', () => {
  const { servers } = statesOf(seen('', { a2: { isEdge: true, hasNoStatus: true, verdict: 'dead' } }))
  expect(servers.get('a2')!.state).toBe('dead')
})
