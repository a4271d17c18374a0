import { expect, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import { createCa, issueCertificate, type KeyedCertificate } from '../../mesh/identity/certificate.ts'
import { HttpLine } from '../../test/fixtures/rights/http-line.ts'
import { startTestServer } from '../../test/kubectl/test-server.ts'
import { outdated, userAt } from './certificate-user.ts'
import { ClientCertificates } from './client-certificate.ts'

const dayMs = 86_400_000
const nowMs = Date.UTC(2026, 0, 10)
const ours = await createCa('kubernetes', nowMs, 3650 * dayMs)
const theirs = await createCa('kubernetes', nowMs, 3650 * dayMs)
const certificates = new ClientCertificates([ours.certificatePem])
const userOf = (...[peer, verdict]: Parameters<ClientCertificates['read']>) =>
  userAt(certificates.read(peer, verdict), nowMs)

async function peer(authority: KeyedCertificate, madeMs: number, uses: ('client' | 'server')[] = ['client']) {
  const subject = { commonName: 'alice', organizations: ['cooks'] }
  const issued = await issueCertificate(authority, { ...subject, uses, nowMs: madeMs, lifetimeMs: 10 * dayMs })
  return new X509Certificate(issued.certificatePem).toLegacyObject()
}

const alice = { name: 'alice', groups: ['cooks', 'system:authenticated'] }
const trusted = { isTrusted: true }
const expired = { isTrusted: false, code: 'CERT_HAS_EXPIRED' }
const early = { isTrusted: false, code: 'CERT_NOT_YET_VALID' }

test('valid by cluster time, whatever the clock of this machine says', async () => {
  const valid = await peer(ours, nowMs - 5 * dayMs)
  for (const verdict of [trusted, expired, early]) expect(userOf(valid, verdict)).toMatchObject(alice)
})

test('not valid by cluster time, whatever the clock of this machine says', async () => {
  const old = await peer(ours, nowMs - 20 * dayMs)
  const present = await peer(ours, nowMs)
  for (const verdict of [trusted, expired, early]) {
    expect(userOf(old, verdict)).toBe(outdated)
    // As old as its authority, which is a day older than its making.
    expect(userAt(certificates.read(present, verdict), nowMs - 2 * dayMs)).toBe(outdated)
  }
})

test("another's signature and another use are no better for wrong dates", async () => {
  expect(userOf(await peer(theirs, nowMs), expired)).toBeUndefined()
  expect(userOf(await peer(ours, nowMs, ['server']), expired)).toBeUndefined()
  const verdict = { isTrusted: false, code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }
  expect(userOf(await peer(ours, nowMs), verdict)).toBeUndefined()
  expect(userOf(undefined, trusted)).toBeUndefined()
})

test('one that expires is refused from then on, on a connection that stays open too', async () => {
  let aheadMs = 0
  const clock = { nowMs: () => Date.now() + aheadMs, monotonicMs: () => performance.now() }
  const t = await startTestServer({ clock, tokens: new Map([['known', { name: 'a', groups: ['system:masters'] }]]) })
  const line = new HttpLine(new URL(`https://127.0.0.1:${t.server.ports[0]}`), {
    ca: t.authority.certificatePem,
    ...t.adminTls,
  })
  const status = async (...headers: string[]) => (await line.ask('GET', '/api/v1/nodes', headers)).status
  try {
    expect(await status()).toBe(200)
    aheadMs = 3 * dayMs
    expect(await status()).toBe(401)
    expect(await status('Authorization: Bearer known')).toBe(200)
    aheadMs = 0
    expect(await status()).toBe(200)
  } finally {
    line.close()
    await t.stop()
  }
})
