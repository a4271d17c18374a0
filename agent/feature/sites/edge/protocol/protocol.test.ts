import { expect, test } from 'bun:test'
import { decodeHeartbeat } from './messages.ts'
import { type Roster, rosterDelta, updatedRoster } from './roster.ts'

const roster = (revision: number, ...numbers: number[]): Roster => ({
  revision,
  entries: numbers.map((number) => ({
    member: { format: 1, key: `key${number}`, name: `node${number}`, role: 'peer', number, joinedMs: 0 },
    addresses: { udp: [], webSocket: [] },
  })),
})

test('a delta carries only the changes, and applies only to its base', () => {
  const [before, after] = [roster(1, 0, 2, 3), roster(2, 0, 1, 3)]
  const delta = rosterDelta(before, after)
  expect(delta.entries).toHaveLength(1)
  expect(updatedRoster(before, delta)).toEqual(after)
  expect(updatedRoster(roster(1, 0), delta)).toBeUndefined()
})

test('a lagging peer does not bring back a removed member', () => {
  expect(updatedRoster(roster(9, 0), roster(8, 0, 1))).toBeUndefined()
})

test('an announcement is checked and limited', () => {
  const decode = (fields: object) => {
    const announcement = { endpoints: [], neighbours: [], warnings: [], ...fields }
    return decodeHeartbeat(Buffer.from(JSON.stringify({ isAlive: true, announcement }))).announcement
  }
  expect(decode({ endpoints: ['[2001:db8::1]:7443', 'shop.example:80'] })?.endpoints).toHaveLength(2)
  expect(decode({ warnings: Array(100).fill('code') })?.warnings).toHaveLength(32)
  expect(decode({ listens: true })).not.toHaveProperty('listens')
  for (const endpoint of ['host', 'host:99999', 'host:80/path', 7])
    expect(() => decode({ endpoints: [endpoint] })).toThrow()
  expect(() => decode({ warnings: ['two\nlines'] })).toThrow()
  expect(() => decode({ site: 'x'.repeat(40_000) })).toThrow('more than')
})
