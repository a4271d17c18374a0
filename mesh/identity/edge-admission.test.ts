import { afterEach, beforeEach, expect, test } from 'bun:test'
import stored from '../../test/fixtures/edge-sites-1.json'
import { systemClock } from '../clock/clock.ts'
import type { Role } from '../link/links.ts'
import { silentLogger } from '../logger/logger.ts'
import { MemoryStore } from '../store/test/memory.ts'
import { admit, admitFounder, placeEdge, readmit, removeMember } from './admission.ts'
import { encodeRecord, stateKeys } from './member.ts'
import { Membership } from './membership.ts'
import { parseToken } from './token.ts'
import { createToken } from './token-service.ts'

let membership: Membership

beforeEach(async () => {
  const store = new MemoryStore({ clock: systemClock })
  membership = await Membership.open({ store, peer: 'hub', clock: systemClock, log: silentLogger })
  await membership.change('founded', () => admitFounder(membership, 'hub-key', 'hub', 0))
})
afterEach(() => membership.stop())

async function joinWithToken(isEdge: boolean, site?: string) {
  const limits = { ttlMs: 60_000, uses: 9, isEdge, site }
  const { text, record } = await createToken(membership, '01'.repeat(32), { members: [], rendezvous: [] }, limits, 0)
  expect(parseToken(text).role).toBe(record.role)
  return (name: string, role?: Role) =>
    membership.change('joins', () =>
      admit(
        membership,
        { key: name, name, role, token: record.key, replace: true },
        { nowMs: 0, isAlive: () => false },
      ),
    )
}

test('an edge node has a name and a number, but is not among the full peers', async () => {
  await (await joinWithToken(true))('till', 'edge')
  await (await joinWithToken(false))('office')
  expect(membership.nodes.map(({ name, number }) => `${number} ${name}`)).toEqual(['0 hub', '1 till', '2 office'])
  expect([membership.members.length, membership.member('till'), membership.named('till')]).toEqual([
    2,
    undefined,
    undefined,
  ])
  await membership.change('removed', () => removeMember(membership, 'till'))
  expect(membership.edges).toEqual([])
})

test('an edge token never admits or replaces a full peer', async () => {
  const join = await joinWithToken(true)
  expect(await join('till')).toHaveProperty('refused')
  expect(await join('hub', 'edge')).toHaveProperty('refused')
  expect(await join('till', 'edge')).toHaveProperty('member')
  expect(await join('till', 'peer')).toHaveProperty('refused')
})

function write(records: Record<string, object>): Promise<void> {
  const changes = Object.entries(records).map(([key, record]) => ({
    key,
    value: encodeRecord({ format: 1, ...record }),
  }))
  return membership.change('stored', () => ({ changes, preconditions: [], value: undefined }))
}

const south = { site: 'south' }
const replace = (name: string, token: string, key = 'new-key') =>
  admit(
    membership,
    { key, name, role: 'edge', token, replace: true, nameUse: name.startsWith('south') ? south : undefined },
    { nowMs: 0, isAlive: () => false },
  ).value

test("a site's token gives its nodes that site, and cannot replace a node that has moved away", async () => {
  expect(await (await joinWithToken(true, 'north'))('till', 'edge')).toMatchObject({ member: { site: 'north' } })
  await write({ [stateKeys.goneOf('till')]: {} })
  await membership.change('moved', () => placeEdge(membership, 'till', 'south'))
  expect(replace('till', membership.tokens[0]!.key)).toHaveProperty('refused')
})

test.each([
  ['for-north', 'north-1', 'member'],
  ['for-north', 'south-1', 'refused'],
  ['for-north', 'south-awaited', 'refused'],
  ['for-north', 'south-removed', 'refused'],
  ['of-0.3.0', 'south-1', 'member'],
])('the stored token %s asks for the name %s: %s', async (token, name, outcome) => {
  await write(stored)
  expect(replace(name, token)).toHaveProperty(outcome)
})

test('an edge node keeps its site when it returns to a restored cluster', async () => {
  await write(stored)
  expect(readmit(membership, membership.former[0]!, 0).value.site).toBe('south')
  expect(replace('south-awaited', 'of-0.3.0', 'south-awaited')).toMatchObject({ member: { site: 'south' } })
})
