import { expect, test } from 'bun:test'
import { type Candidate, planUplink } from './uplink-plan.ts'

/** The first letter says where a peer is: a neighbour, public, or behind NAT. */
function plan(peers: Record<string, boolean | undefined>, more = {}) {
  const candidates = Object.entries(peers).map(
    ([key, hasLeader]): Candidate => ({ key, hasLeader, isNeighbour: key[0] === 'n', listens: key[0] === 'p' }),
  )
  const { uplink, standing } = planUplink({
    self: 'edge',
    candidates,
    current: undefined,
    round: 0,
    needsRelay: false,
    ...more,
  })
  return [uplink, [...standing].sort()] as const
}

test('one link stays open, to the cheapest peer that has a leader', () => {
  expect(plan({ b1: true, p1: true, n1: true })).toEqual(['n1', ['n1']])
  for (const current of ['p1', 'p2']) expect(plan({ p1: true, p2: true }, { current })).toEqual([current, [current]])
})

test('a cheaper peer is watched until it has a leader again', () => {
  expect(plan({ b1: true, p1: true, n1: false }, { current: 'n1' })).toEqual(['p1', ['n1', 'p1']])
})

test('a peer without a leader is used while the search goes on', () => {
  expect(plan({ p1: undefined, n1: false })).toEqual(['n1', ['n1', 'p1']])
})

test('a search reaches every peer, with few links at a time', () => {
  const peers = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`b${index}`, undefined]))
  const rounds = Array.from({ length: 6 }, (_, round) => plan(peers, { round })[1])
  expect(new Set(rounds.flat()).size).toBe(20)
  expect(Math.max(...rounds.map(({ length }) => length))).toBe(6)
})

test('a node without UDP stays linked to the relays', () => {
  expect(plan({ p1: undefined, p2: true }, { needsRelay: true })).toEqual(['p2', ['p1', 'p2']])
})
