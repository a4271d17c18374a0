import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { credentialCheck } from '../../../../api/auth/revocations.ts'
import { credentialOf } from '../../../../api/object/user.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { createCa, issueCertificate } from '../../../../mesh/identity/certificate.ts'
import type { Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { decodeRecord } from '../../../../mesh/identity/member.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { StoreError } from '../../../../mesh/store/store.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { messageOf } from '../../../../test/lab/failure.ts'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { keepRevocations } from './kept-revocations.ts'
import { recordIssued } from './record-issued.ts'
import { shortId } from './shared/summary.ts'
import { parsed, usersOfNode } from './test/users-of-node.ts'
import { overviewText, revokedText } from './text.ts'

const dayMs = 86_400_000
const authority = await createCa('test', Date.now() - 100 * dayMs, 200 * dayMs)
let store: MemoryStore
let directory: ReturnType<typeof dataDirectoryAt>
let node: Awaited<ReturnType<typeof usersOfNode>>

beforeEach(async () => {
  store = new MemoryStore({ clock: systemClock })
  directory = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-users-')))
  node = await usersOfNode(store, directory.pendingUsers)
})
afterEach(async () => {
  await node.ledger.stop()
  await store.close()
  rmSync(directory.root, { recursive: true })
})

async function restart(options?: Parameters<typeof usersOfNode>[2]) {
  await node.ledger.stop()
  node = await usersOfNode(store, directory.pendingUsers, options)
}

async function issue(commonName: string, nowMs = Date.now()) {
  const request = { commonName, organizations: ['system:masters'], nowMs, lifetimeMs: dayMs }
  return (await issueCertificate(authority, { ...request, uses: ['client'] })).certificatePem
}

async function kubeconfig(name: string, nowMs?: number) {
  const pem = await issue(name, nowMs)
  await node.admin.record(pem)
  await node.ledger.flusher.runNow()
  return pem
}

const accepted = (...pems: string[]) => pems.map((pem) => node.revocations.accepts(parsed(pem)))
const idOf = (pem: string) => shortId(parsed(pem).id)
const loseQuorum = () => spyOn(store, 'commit').mockImplementation(() => Promise.reject(new StoreError('NoQuorum', '')))

test('revoking a name covers recorded, unrecorded and later requested certificates', async () => {
  const name = 'https://id.test/#ann'
  const pems = [await kubeconfig(name), await issue(name), await issue(name), await kubeconfig('bob')]
  await node.admin.revoke({ name })
  await node.certificates.recordSigned(pems[2]!, 'bob')
  await restart()
  expect(accepted(...pems)).toEqual([false, false, false, true])
})

test('admitting a name leaves a certificate revoked that was revoked by ID', async () => {
  const [laptop, desktop] = [await kubeconfig('ann'), await kubeconfig('ann')]
  await node.admin.revoke({ id: idOf(laptop) })
  await node.admin.revoke({ name: 'ann' })
  expect(await messageOf(node.admin.admit({ id: idOf(desktop) }))).toEndWith('skein user admit ann')
  await node.admin.admit({ name: 'ann' })
  expect(accepted(laptop, desktop)).toEqual([false, true])
  await node.admin.admit({ id: idOf(laptop) })
  expect(accepted(laptop)).toEqual([true])
})

test('root gets a working kubeconfig for a revoked name, until the next revocation', async () => {
  const old = await kubeconfig('admin')
  expect(revokedText({ name: 'admin' }, await node.admin.revoke({ name: 'admin' }))).toContain('Run skein kubeconfig')
  await node.certificates.requireRecorded()
  loseQuorum()
  const fresh = await kubeconfig('admin')
  expect(accepted(old, fresh)).toEqual([false, true])
  await node.admin.revoke({ name: 'admin' })
  expect(accepted(fresh)).toEqual([false])
})

test('the ID does not depend on the signature', async () => {
  const pem = await issue('ann')
  const der = Buffer.from(new X509Certificate(pem).raw)
  der[der.length - 1]! ^= 1
  expect(parsed(der).id).toBe(parsed(pem).id)
})

test('without quorum, a revocation applies at once, survives a restart, and is committed later', async () => {
  const pem = await kubeconfig('ann')
  const cut = loseQuorum()
  expect((await node.admin.revoke({ name: 'ann' })).isCommitted).toBe(false)
  writeFileSync(join(directory.pendingUsers, 'damaged.json'), '{', { mode: 0o600 })
  await restart()
  expect(accepted(pem)).toEqual([false])
  cut.mockRestore()
  await node.ledger.flusher.runNow()
  expect(readdirSync(directory.pendingUsers)).toEqual(['damaged.json'])
  await restart()
  expect(accepted(pem)).toEqual([false])
})

test("a returning node's pending revocation does not undo a later admission", async () => {
  const stale = node.ledger.mark('revokedName', 'ann', true)
  await node.ledger.commit([stale])
  await node.admin.admit({ name: 'ann' })
  await node.ledger.commit([stale])
  await restart()
  expect(accepted(await issue('ann'))).toEqual([true])
})

test('a certificate that was issued while the node was stopped is recorded at its start', async () => {
  await recordIssued(directory, await issue('ann\u001b[2J'), Date.now(), silentLogger)
  await restart()
  expect(overviewText(node.certificates.overview())).toMatch(/ann\?\[2J +system:masters +active .* s1/)
})

test('unrecorded certificates are listed when used, and can be recorded or locked out', async () => {
  const [kept, other] = [await issue('ann'), await issue('bob')]
  for (const pem of [kept, other, kept]) node.revocations.used(parsed(pem), Date.now())
  expect(node.ledger.pending.size).toBe(2)
  await node.ledger.flusher.runNow()
  await restart()
  await node.admin.admit({ id: idOf(kept) })
  expect(node.certificates.unrecordedUsedSince(Date.now())).toMatchObject([{ name: 'bob' }])
  expect(node.certificates.unrecordedUsedSince(Date.now() + dayMs)).toEqual([])
  await node.certificates.requireRecorded()
  expect(accepted(kept, other)).toEqual([true, false])
})

test('suspension goes by the time of the commit, also for a record with an earlier time', async () => {
  const pem = await issue('ann')
  await recordIssued(directory, pem, 1, silentLogger)
  await restart()
  await node.ledger.flusher.runNow()
  expect(await node.certificates.suspendRecordedSince(Date.now() + dayMs)).toEqual([])
  expect(await node.certificates.suspendRecordedSince(Date.now() - dayMs)).toMatchObject([{ name: 'ann' }])
  expect(accepted(pem, await kubeconfig('ann'))).toEqual([false, true])
  expect(await node.certificates.admit('ann')).toMatchObject([{ state: 'active' }])
})

test('a lockout that commit 39a03fbe stored keeps the certificate with which it was ordered', async () => {
  const [own, other] = [await kubeconfig('ann'), await kubeconfig('ann')]
  await node.ledger.flusher.runNow()
  const stored = `{"format":1,"number":2,"phase":"isolate","active":1,"acceptedFrom":1,"startedMs":9,"retireAfterMs":0,"exposure":{"sinceMs":5,"stolen":["b"],"orderedOn":"a","keptCertificate":"${parsed(own).id}"}}`
  const { sinceMs, keptCertificate } = decodeRecord<Rotation>(Buffer.from(stored))!.exposure!
  await node.certificates.suspendRecordedSince(sinceMs, keptCertificate)
  expect(accepted(own, other)).toEqual([true, false])
})

test('the next write deletes the records of long-expired certificates', async () => {
  await kubeconfig('old', Date.now() - 40 * dayMs)
  await kubeconfig('recent', Date.now() - 5 * dayMs)
  await restart()
  expect(node.certificates.overview().certificates).toMatchObject([{ name: 'recent', state: 'expired' }])
})

test.each([
  [{ name: 'system:node:s1' }, 'belong to the cluster'],
  [{ name: '' }, '1 to 256 bytes'],
  [{ id: '' }, 'no certificate has the ID'],
])('revoking %j is refused, and changes nothing', async (target, message) => {
  const pem = await kubeconfig('ann')
  expect(await messageOf(node.admin.revoke(target))).toContain(message)
  expect(accepted(pem)).toEqual([true])
})

test("a certificate's ID is not mistaken for a user's name", async () => {
  const id = idOf(await kubeconfig('ann'))
  expect(await messageOf(node.admin.revoke({ name: id }))).toEndWith(`use --id ${id}`)
  expect(node.certificates.overview().revokedUsers).toEqual([])
})

test('revoking a name shows the users with a similar name', async () => {
  await kubeconfig('ann')
  await kubeconfig('joanna')
  expect(revokedText({ name: 'Ann' }, await node.admin.revoke({ name: 'Ann' }))).toContain('still have access: "ann".')
})

test('deferred work sees a revocation by name or ID before the mirror does, and a deleted ServiceAccount', async () => {
  const lagging = node.revocations
  await restart()
  const pems = [await kubeconfig('ann'), await kubeconfig('bob'), await kubeconfig('bob')]
  await node.admin.revoke({ name: 'ann' })
  await node.admin.revoke({ id: idOf(pems[1]!) })
  pems.push(await kubeconfig('ann'), await kubeconfig('expired', Date.now() - 50 * dayMs))
  const check = credentialCheck(lagging, { get: () => undefined })
  const refusals = await Promise.all(pems.map((pem) => check(credentialOf(parsed(pem).user))))
  expect(refusals.map(Boolean)).toEqual([true, true, false, false, false])
  expect(await check({ name: 'ann' })).toBe('the credential of "ann" was revoked')
  expect(await check({ name: 'system:serviceaccount:shop:ci', uid: '1' })).toBe(
    'the ServiceAccount shop/ci was deleted',
  )
})

test('a node takes its revocations into a cluster that was restored from before them', async () => {
  const [ann, laptop, eve, kim, old] = await Promise.all(
    ['ann', 'bob', 'eve', 'kim', 'admin'].map((name) => kubeconfig(name)),
  )
  await node.admin.revoke({ id: idOf(laptop!) })
  for (const name of ['ann', 'eve', 'kim', 'admin']) await node.admin.revoke({ name })
  await node.admin.admit({ name: 'kim' })
  const fresh = await kubeconfig('admin')
  await keepRevocations(store, directory.pendingUsers)

  await node.ledger.stop()
  await store.close()
  store = new MemoryStore({ clock: systemClock })
  const restored = await usersOfNode(store, join(directory.root, 'restored'))
  const later = { isSet: false, timeMs: Date.now() + dayMs, node: 's2' }
  await restored.ledger.commit([
    { kind: 'revokedName', subject: 'eve', value: later },
    { kind: 'revokedName', subject: 'kim', value: { isSet: true, timeMs: 1, node: 's2' } },
  ])
  await restored.ledger.stop()
  await restart()
  await node.ledger.flusher.runNow()
  expect(readdirSync(directory.pendingUsers)).toEqual([])
  await restart()
  // A later decision in the restored cluster stands, and an admission is not carried over.
  expect(accepted(ann!, laptop!, old!, fresh, eve!, kim!)).toEqual([false, false, false, true, true, false])
})
