import { expect, test } from 'bun:test'
import type { Claim } from '../../../../mesh/pair/arbiter.ts'
import { arbitersOf } from './arbiters.ts'
import type { Registration } from './registration.ts'

function scene({
  spec = {},
  leaderSilenceMs = 19_999,
  leader = 'hq' as string | null,
  generation = 1,
  members = 3,
  witnessSilentMs = 0,
}) {
  let stored: Registration = { generation, grant: { pairing: 6, to: 'b' } }
  const update = async (_: string, change: (old: Registration) => Registration | undefined) => {
    const next = change(stored)
    stored = next ?? stored
    return next !== undefined
  }
  const node = {
    mesh: { consensus: { leaderSilenceMs, leadership: { leader } } },
    cluster: { membership: { members: Array(members) } },
    keyring: { operations: { generation: 0 } },
    localApi: { registry: { view: () => ({ get: () => ({ object: { spec } }), list: () => [] }) } },
    witnesses: {
      named: (name: string) => ({ name }),
      of: (_: string, name: string) => ({ name, silentForMs: witnessSilentMs }),
    },
  }
  return arbitersOf(node as never, 'shop', { update } as never, () => ({ generation: 1 }))
}

test.each([
  [{}, true],
  [{ generation: 2 }, false],
  [{ leader: null }, false],
  [{ leaderSilenceMs: 20_000 }, false],
])('with %j, the cluster grants a pairing to the first server: %p', async (facts, isGranted) => {
  const cluster = scene(facts)()!
  const claim = (claimant: string) => cluster.claim({ pairing: { id: 7 }, claimant } as Claim)
  expect([await claim('a'), await claim('b'), await claim('a')]).toEqual([isGranted, false, isGranted])
})

test.each([
  [{}, 'cluster/0'],
  [{ tieBreaker: 'router' }, 'router'],
  [{ witness: `${'a'.repeat(64)}@127.0.0.1:1` }, 'site/shop/1'],
])('with %j, new pairings use %s, and existing pairings keep their arbiter', (spec, name) => {
  const arbiter = scene({ spec })
  expect(arbiter()!.name).toBe(name)
  for (const old of ['router', 'cluster/0']) expect(arbiter(old)).toMatchObject({ name: old, silentForMs: 0 })
})

test.each([
  [3, 'cluster/0'],
  [2, 'site/shop/1'],
])('in a cluster of %d, a site whose witness is dead pairs by %s, and never by the router', (members, name) => {
  const spec = { witness: `${'a'.repeat(64)}@127.0.0.1:1`, tieBreaker: 'router' }
  expect(scene({ spec, members, witnessSilentMs: 60_000 })()!.name).toBe(name)
})
