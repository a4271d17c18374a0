import { afterEach, beforeEach, expect, test } from 'bun:test'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { keyPair } from 'hypercore-crypto'
import { systemClock } from '../../clock/clock.ts'
import { knownFeatureLevel } from '../../log/codec/feature-level.ts'
import { silentLogger } from '../../logger/logger.ts'
import { MemoryStore } from '../../store/test/memory.ts'
import { admit, admitFounder, removeMember } from '../admission.ts'
import { clusterKeyPair, joinKeyPair } from '../cluster-key.ts'
import { createKeyring, type Keyring, nextGeneration } from '../keyring.ts'
import { LiveKeyring } from '../keys/live-keyring.ts'
import { encodeRecord, type Member, recordKeyOf, stateKeys } from '../member.ts'
import { Membership } from '../membership.ts'
import { createRecoveryKey } from '../recovery-key.ts'
import { rotated } from '../test/rotated-keyring.ts'
import { createToken } from '../token-service.ts'
import { FormerMembers } from './former-member.ts'
import { invitationProof, invitationStamp, lineageOf, rejoinKeyPair } from './invitation.ts'
import { type OwnCluster, requestRejoin } from './rejoin.ts'
import { changeFormer, RejoinService } from './serve-rejoins.ts'

const recoveryKey = createRecoveryKey()
const original = { ...(await createKeyring('home', Date.now())), recoveryPublicKey: recoveryKey.publicKey }
const clusterKey = clusterKeyPair(original).publicKey.toString('hex')
const names = ['office', 'shop', 'stolen', 'till', 'suspect']
const seedOf = (name: string) => `0${names.indexOf(name) + 1}`.repeat(32)
const keyOf = (name: string) => keyPair(Buffer.from(seedOf(name), 'hex')).publicKey.toString('hex')
const snapshotRevision = 100
const opened: Membership[] = []

/** The cluster restored on `office`, from a snapshot in which `suspect` is quarantined. */
async function restore(keyring: Keyring = nextGeneration(original), level = knownFeatureLevel) {
  const { drops, adds } = new FormerMembers().rewrite('office')
  for (const [number, name] of names.entries()) {
    const role = name === 'till' ? 'edge' : 'peer'
    const member: Member = { format: 1, key: keyOf(name), name, role, number, joinedMs: 0 }
    drops(recordKeyOf(member), encodeRecord(member))
  }
  drops(stateKeys.quarantineOf(keyOf('suspect')), Buffer.from('{}'))
  const shared = { clock: systemClock, log: silentLogger }
  const membership = await Membership.open({ ...shared, store: new MemoryStore(shared), peer: 'office' })
  opened.push(membership)
  await membership.change('restored', () => ({ changes: adds(snapshotRevision), preconditions: [], value: undefined }))
  await membership.change('founded', () => admitFounder(membership, 'ff'.repeat(32), 'office', 0))
  const liveKeyring = new LiveKeyring(keyring)
  const service = new RejoinService({ ...shared, membership, liveKeyring, settings: {}, featureLevel: () => level })

  const invite = (name: string, proof = invitationProof(recoveryKey, lineageOf(keyring)!, keyOf(name))) => {
    const invitation = { proof, stamp: invitationStamp(liveKeyring.current, keyOf(name)) }
    return membership.change('invited', () =>
      changeFormer(membership, [keyOf(name)], (one) => ({ ...one, invitation })),
    )
  }
  const ask = async (name: string, differences: Partial<OwnCluster> = {}, holder = name) => {
    const client = new NoiseSecretStream(true, undefined as never, { keyPair: rejoinKeyPair(clusterKey, keyOf(name)) })
    const server = new NoiseSecretStream(false, undefined as never, { keyPair: clusterKeyPair(keyring) })
    for (const stream of [client, server]) stream.on('error', () => {})
    client.rawStream.pipe(server.rawStream).pipe(client.rawStream)
    await Promise.all([client.opened, server.opened])
    service.accept(server)
    const own: OwnCluster = {
      clusterKey,
      recoveryPublicKey: recoveryKey.publicKey,
      lineages: [],
      lockouts: 0,
      neededJoinKey: undefined,
      hasQuorum: false,
      revision: snapshotRevision,
      nodes: names.map(keyOf),
      ...differences,
    }
    return requestRejoin(client, { format: 1, seed: seedOf(holder) }, async () => own).catch(() => 'no answer' as const)
  }
  const awaited = () => membership.awaited.map(({ name }) => name)
  return { membership, liveKeyring, keyring, invite, ask, awaited }
}

let cluster: Awaited<ReturnType<typeof restore>>
beforeEach(async () => {
  cluster = await restore()
})
afterEach(() => {
  for (const membership of opened.splice(0)) membership.stop()
})

const waiting = (text: string) => ({ waiting: expect.stringContaining(text) })
const without = (name: string) => names.filter((other) => other !== name).map(keyOf)

test('former members are awaited, and rejoin with their numbers and roles once they are admitted', async () => {
  const { ask, invite, awaited, membership } = cluster
  expect(awaited()).toEqual(['shop', 'stolen', 'till', 'suspect'])
  expect(await ask('shop')).toEqual(waiting('not been admitted'))
  expect(membership.nodes).toHaveLength(1)
  for (const name of ['till', 'shop']) await invite(name)
  const till = await ask('till')
  expect(till).toMatchObject({ joined: { member: { number: 3, role: 'edge' } } })
  expect(JSON.stringify(till)).not.toContain(original.clusterSeed)
  const joined = { member: { number: 1, key: keyOf('shop') }, restoredRevision: snapshotRevision }
  expect(await ask('shop')).toMatchObject({ joined: { ...joined, keyring: { operations: { generation: 2 } } } })
  expect(await ask('shop'), 'after a lost response').toMatchObject({ joined })
  expect(awaited()).toEqual(['stolen', 'suspect'])
})

test("a cluster without the recovery key captures nobody, even with another restore's invitation", async () => {
  const thief = await restore()
  await thief.invite('shop', invitationProof(createRecoveryKey(), lineageOf(thief.keyring)!, keyOf('shop')))
  expect(await thief.ask('shop')).toEqual(waiting('another recovery key'))
  await thief.invite('shop', invitationProof(recoveryKey, lineageOf(cluster.keyring)!, keyOf('shop')))
  expect(await thief.ask('shop')).toEqual(waiting('another recovery key'))
  expect(thief.awaited()).toContain('shop')
})

test.each(['shop', 'till'])('%s cannot rejoin with a release that is too old for the cluster', async (name) => {
  const { ask, invite, awaited } = await restore(undefined, knownFeatureLevel + 1)
  await invite(name)
  expect(JSON.stringify(await ask(name))).toContain('too old for the cluster')
  expect(awaited()).toContain(name)
})

test('an invited node stays where it is if following would take it back', async () => {
  const { ask, invite, keyring, awaited } = cluster
  await invite('shop')
  const laterKey = joinKeyPair(await rotated(original)).publicKey.toString('hex')
  expect(await ask('shop', { hasQuorum: true })).toEqual(waiting('has quorum'))
  expect(await ask('shop', { lockouts: 1 })).toEqual(waiting('exposed'))
  expect(await ask('shop', { neededJoinKey: laterKey })).toEqual(waiting('unmerged changes'))
  expect(await ask('shop', { recoveryPublicKey: undefined })).toEqual(waiting('no recovery key'))
  expect(await ask('shop', { lineages: [lineageOf(keyring)!] })).toBe('no answer')
  expect(awaited()).toContain('shop')
})

test('a node that was quarantined, or removed after the snapshot, stays out although it is invited', async () => {
  const { ask, invite } = cluster
  for (const name of ['suspect', 'stolen']) await invite(name)
  await ask('shop', { revision: snapshotRevision + 1, nodes: without('stolen') })
  for (const name of ['suspect', 'stolen']) expect(await ask(name)).toEqual(waiting('not been admitted'))
})

test('a state from before the snapshot accuses nobody, and neither does a node that was given up', async () => {
  const { ask, invite, membership } = cluster
  await invite('shop')
  await ask('till', { revision: snapshotRevision - 1, nodes: without('shop') })
  await ask('stolen', { revision: snapshotRevision + 1, nodes: without('shop') })
  await membership.change('given up', () => removeMember(membership, 'stolen'))
  expect(await ask('stolen')).toBe('no answer')
  expect(await ask('shop')).toHaveProperty('joined')
})

test("an invitation serves only its node's key, and ends with a removal or a key rotation", async () => {
  const { ask, invite, membership, liveKeyring, keyring } = cluster
  for (const name of ['shop', 'till']) await invite(name)
  expect(await ask('shop', {}, 'stolen')).toBe('no answer')
  expect(await ask('till')).toHaveProperty('joined')
  await membership.change('removed', () => removeMember(membership, 'till'))
  expect(await ask('till')).toBe('no answer')
  liveKeyring.replace(await rotated(keyring))
  expect(await ask('shop')).toEqual(waiting('not been admitted'))
})

test("a join with a token takes over an awaited name and its number, and leaves the others' numbers free", async () => {
  const { membership, awaited } = cluster
  const { record } = await createToken(
    membership,
    clusterKey,
    { members: [], rendezvous: [] },
    { ttlMs: 9, uses: 9 },
    0,
  )
  const join = (name: string) =>
    membership.change('joins', () =>
      admit(membership, { key: name, name, token: record.key, replace: false }, { nowMs: 0, isAlive: () => false }),
    )
  expect(await join('new')).toMatchObject({ member: { number: 5 } })
  expect(await join('stolen')).toMatchObject({ member: { number: 2 } })
  expect(awaited()).toEqual(['shop', 'till', 'suspect'])
})

test('a restore keeps the desired number of voters, but no join token', () => {
  const { drops } = new FormerMembers().rewrite('office')
  expect(drops(stateKeys.voters, encodeRecord({ format: 1, wanted: 5 }))).toBe(false)
  expect(drops(stateKeys.token('a'), Buffer.from('{}'))).toBe(true)
})
