import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../../clock/clock.ts'
import { silentLogger } from '../../logger/logger.ts'
import { MemoryStore } from '../../store/test/memory.ts'
import { admit, admitFounder, removeMember } from '../admission.ts'
import { createKeyring, type Keyring } from '../keyring.ts'
import { encodeRecord, type Member, stateKeys } from '../member.ts'
import { Membership } from '../membership.ts'
import { FormerMembers } from '../rejoin/former-member.ts'
import { rotated } from '../test/rotated-keyring.ts'
import { createToken } from '../token-service.ts'
import { noticeKeyOf, type RemovalNotice, signNotice, verifyNotice } from './notice.ts'
import { RemovedNodes } from './removed-nodes.ts'

const first = await createKeyring('shop', Date.now())
const second = await rotated(first)
const own = { key: 'old-key', joinedMs: 7 }
const noticeBy = (keyring: Keyring): RemovalNotice =>
  signNotice(keyring, { format: 1, ...own, name: 'a1', reason: 'removed', removedMs: 9 })
const convinces = (notice: unknown, keyring = first, member = own): boolean =>
  verifyNotice(JSON.stringify(notice), member, noticeKeyOf(keyring)) !== undefined

let membership: Membership
let token: string

beforeEach(async () => {
  const store = new MemoryStore({ clock: systemClock })
  membership = await Membership.open({ store, peer: 'hub', clock: systemClock, log: silentLogger })
  await membership.change('founded', () => admitFounder(membership, 'hub-key', 'hub', 0))
  const limits = { ttlMs: 60_000, uses: 999 }
  token = (await createToken(membership, '01'.repeat(32), { members: [], rendezvous: [] }, limits, 0)).record.key
})
afterEach(() => membership.stop())

async function join(key: string, name: string, nowMs: number): Promise<Member> {
  const liveness = { nowMs, keyring: first, isAlive: () => false }
  await membership.change('joins', () => admit(membership, { key, name, token, replace: true }, liveness))
  return membership.node(key)!
}

const remove = (name: string, nowMs = 100) =>
  membership.change('removed', () => removeMember(membership, name, { keyring: first, nowMs }))

const write = (key: string, record: object) =>
  membership.change('written', () => ({
    changes: [{ key, value: encodeRecord({ format: 1, ...record }) }],
    preconditions: [],
    value: undefined,
  }))

test('a node verifies its notice, even if it missed a key rotation', () => {
  expect([convinces(noticeBy(first)), convinces(noticeBy(second)), convinces(noticeBy(second), second)]).not.toContain(
    false,
  )
})

test("another cluster's keys and retired keys prove nothing", async () => {
  expect(convinces(noticeBy(await createKeyring('shop', Date.now())))).toBe(false)
  expect(convinces(noticeBy(first), second)).toBe(false)
})

test('a notice cannot be changed, or used for another node or a later membership', () => {
  const notice = noticeBy(first)
  for (const other of [
    { ...own, key: 'other-key' },
    { ...own, joinedMs: 8 },
  ])
    expect([convinces(notice, first, other), convinces({ ...notice, ...other }, first, other)]).toEqual([false, false])
  const short = { [noticeKeyOf(first).slice(0, 8)]: 'AA' }
  for (const change of [
    { name: 'a2' },
    { removedMs: 1 },
    { reason: 'replaced' },
    { signatures: short },
    { signatures: null },
  ])
    expect(convinces({ ...notice, ...change })).toBe(false)
  for (const text of ['', 'null', '{']) expect(verifyNotice(text, own, noticeKeyOf(first))).toBeUndefined()
})

test('a removal and a replacement each leave a notice, and a rejoin deletes it', async () => {
  const [removed, replaced] = [await join('b-key', 'b', 1), await join('a-key', 'a', 2)]
  expect(membership.removals).toEqual([])
  await write(stateKeys.goneOf('a-key'), { toldMs: 0 })
  await join('new-key', 'a', 3)
  await remove('b')
  const [ofReplaced, ofRemoved] = membership.removals
  expect([ofReplaced!.reason, ofRemoved!.reason]).toEqual(['replaced', 'removed'])
  expect([convinces(ofReplaced, first, replaced), convinces(ofRemoved, first, removed)]).toEqual([true, true])
  expect(convinces(ofRemoved, first, await join('b-key', 'b', 200))).toBe(false)
  expect(membership.removals).toEqual([ofReplaced!])
})

test('a restored cluster keeps the notices, and writes none for an awaited node', async () => {
  const { drops } = new FormerMembers().rewrite('hub')
  expect(drops(stateKeys.removalOf(own.key), encodeRecord(noticeBy(first)))).toBe(false)
  await write(stateKeys.formerOf(own.key), { member: { ...own, name: 'a1', role: 'peer', number: 1 }, revision: 1 })
  expect((await remove('a1'))?.key).toBe(own.key)
  expect(membership.removals).toEqual([])
})

test('the newest 256 notices are kept', async () => {
  for (let index = 0; index < 258; index++) {
    await join(`key-${index}`, 'a', index)
    await remove('a', index)
  }
  expect([membership.removals.length, membership.removals[0]!.key]).toEqual([256, 'key-2'])
})

test('a node that has just been removed gets time to exit, and a sighting expires', () => {
  let nowMs = 0
  const nodes = new RemovedNodes('hub-key', { monotonicMs: () => nowMs })
  const addresses = () => nodes.sightings.map(({ address }) => address)
  nodes.setNotices([])
  nodes.setNotices([noticeBy(first)])
  expect([nodes.has(own.key), nodes.met(own.key, '192.0.2.1', true), addresses()]).toEqual([false, undefined, []])
  nowMs = 10_000
  expect(nodes.met('stranger', '192.0.2.9', true)).toBeUndefined()
  expect(JSON.parse(nodes.met(own.key, '192.0.2.1', true)!)).toEqual(noticeBy(first))
  nodes.met(own.key, '198.51.100.1', false)
  nodes.setNotices([noticeBy(first)])
  expect(addresses()).toEqual(['192.0.2.1'])
  nowMs += 90_000
  expect(addresses()).toEqual([])
})

test('a notice that arrives during the start is kept', () => {
  const nodes = new RemovedNodes(own.key, systemClock)
  const received: string[] = []
  nodes.received(JSON.stringify(noticeBy(first)))
  nodes.received(JSON.stringify({ ...noticeBy(first), key: 'other-key' }))
  nodes.onReceived((text) => received.push(text))
  expect(received).toEqual([JSON.stringify(noticeBy(first))])
})

test('a stored notice of format 1 still convinces its node', async () => {
  const { noticeKey, notice } = await Bun.file(`${import.meta.dir}/../../../test/fixtures/removal-notice-1.json`).json()
  expect(verifyNotice(JSON.stringify(notice), notice, noticeKey)).toMatchObject({ name: 'shop-1', reason: 'replaced' })
})
