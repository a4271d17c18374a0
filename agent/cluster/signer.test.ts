import { afterEach, beforeEach, expect, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import { ensureBootstrapRoles } from '../../api/auth/bootstrap.ts'
import type { Client } from '../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../api/local/local-api.ts'
import { resourcePrefix } from '../../api/resource/cache/key.ts'
import { certificatesigningrequests, clusterrolebindings, namespaces } from '../../api/schema/generated/resources.ts'
import type { CertificateSigningRequest } from '../../api/schema/generated/types/certificates-v1.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { createCa, type KeyedCertificate } from '../../mesh/identity/certificate.ts'
import type { Keyring } from '../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../mesh/identity/keys/live-keyring.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import { certificateRequest } from '../../test/kubectl/certificate-request.ts'
import { noPodStreams } from '../../test/kubectl/test-server.ts'
import { type Control, startControl } from '../control/control.ts'
import { clusterAuthority } from './signer.ts'

const hourMs = 3600_000
let store: MemoryStore
let api: LocalApi
let client: Client
let authority: KeyedCertificate
let control: Control

async function lead(term: number, aheadMs = 0): Promise<void> {
  const clock = { ...systemClock, nowMs: () => Date.now() + aheadMs, monotonicMs: () => systemClock.monotonicMs() }
  const keys = clusterAuthority(new LiveKeyring({ authority } as Keyring), api, noPodStreams, clock)
  const leader = { client: api.client('system:kube-controller-manager'), term, clock, log: silentLogger }
  control = startControl({ ...leader, clusterCaPem: authority.certificatePem, authority: keys })
  await control.ready()
}

beforeEach(async () => {
  store = new MemoryStore({ clock: systemClock })
  api = await startLocalApi({ store, clock: systemClock, log: silentLogger, peer: 'a' })
  client = api.client('system:node:n1')
  for (const name of ['default', 'kube-system']) await client.resource(namespaces).create({ metadata: { name } })
  await ensureBootstrapRoles(client)
  authority = await createCa('cluster', Date.now(), 1000 * 24 * hourMs)
  await lead(1)
})
afterEach(async () => {
  await control.stop()
  await api.stop()
  await store.close()
})

async function ask(name: string, subject: string, spec: Partial<CertificateSigningRequest['spec']>): Promise<void> {
  const request = await certificateRequest(subject)
  const usages = ['digital signature', 'client auth']
  const signerName = 'kubernetes.io/kube-apiserver-client'
  await client
    .resource(certificatesigningrequests)
    .create({ metadata: { name }, spec: { request, usages, signerName, ...spec } })
}

async function approve(name: string): Promise<void> {
  const conditions = [{ type: 'Approved', status: 'True', reason: 'Test' }]
  const patch = { status: { conditions } }
  await client.resource(certificatesigningrequests).patch(name, patch, { type: 'merge' }, 'approval')
}

/** The first state of the request for which this holds. */
async function once(
  name: string,
  holds: (request: CertificateSigningRequest) => boolean,
): Promise<CertificateSigningRequest> {
  const signal = AbortSignal.timeout(10_000)
  for await (const event of client.resource(certificatesigningrequests).watch({ resourceVersion: '0', signal })) {
    if (event.type !== 'BOOKMARK' && event.object.metadata?.name === name && holds(event.object)) return event.object
  }
  throw new Error(`${name} did not come to it in time`)
}

const certificateOf = ({ status }: CertificateSigningRequest) =>
  new X509Certificate(Buffer.from(status!.certificate!, 'base64'))

test('an approved request gets its certificate, as long as it asked for', async () => {
  await ask('alice', 'CN=alice, O=ops', { expirationSeconds: 7200 })
  await approve('alice')
  const certificate = certificateOf(await once('alice', ({ status }) => status?.certificate !== undefined))
  expect(certificate.subject).toBe('CN=alice\nO=ops')
  expect(certificate.verify(new X509Certificate(authority.certificatePem).publicKey)).toBe(true)
  expect(certificate.ca).toBe(false)
  expect(certificate.keyUsage).toEqual(['1.3.6.1.5.5.7.3.2'])
  const leftMs = Date.parse(certificate.validTo) - Date.now()
  expect(leftMs).toBeWithin(1.9 * hourMs, 2 * hourMs)
})

test("what the signer does not give fails; others' signers are left alone", async () => {
  await ask('server', 'CN=alice', { usages: ['server auth'] })
  await ask('foreign', 'CN=alice', { signerName: 'example.com/signer' })
  await approve('foreign')
  await approve('server')
  const { status } = await once('server', ({ status }) => status?.conditions?.length === 2)
  expect(status?.certificate).toBeUndefined()
  const message = 'invalid usage for client certificate: server auth'
  expect(status?.conditions?.[1]).toMatchObject({ type: 'Failed', reason: 'SignerValidationFailure', message })
  const foreign = await client.resource(certificatesigningrequests).get('foreign')
  expect(foreign.status?.certificate).toBeUndefined()
})

test("a kubelet's own request needs nobody's approval where a role says so", async () => {
  const role = 'system:certificates.k8s.io:certificatesigningrequests:selfnodeclient'
  const apiGroup = 'rbac.authorization.k8s.io'
  await client.resource(clusterrolebindings).create({
    metadata: { name: 'renewal' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup, kind: 'Group', name: 'system:nodes' }],
  })
  const signerName = 'kubernetes.io/kube-apiserver-client-kubelet'
  await ask('other', 'CN=system:node:n2, O=system:nodes', { signerName })
  await ask('own', 'CN=system:node:n1, O=system:nodes', { signerName })
  const own = await once('own', ({ status }) => status?.certificate !== undefined)
  expect(own.status?.conditions?.[0]).toMatchObject({ type: 'Approved', reason: 'AutoApproved' })
  expect((await client.resource(certificatesigningrequests).get('other')).status?.conditions ?? []).toEqual([])
})

test('what a node of an earlier release stored is neither approved nor signed: it believed who the request says asks', async () => {
  await ask('honest', 'CN=system:node:n9, O=system:nodes', {
    signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
  })
  const made = await client.resource(certificatesigningrequests).get('honest')
  const write = async (name: string, conditions: object[]) => {
    const metadata = { ...made.metadata, name, resourceVersion: undefined }
    const spec = { ...made.spec, username: 'system:node:n9', groups: ['system:nodes'] }
    const value = Buffer.from(JSON.stringify({ ...made, metadata, spec, status: { conditions } }))
    await store.commit({
      id: { origin: 'old', counter: conditions.length },
      class: 'durable',
      author: { user: 'mallory', peer: 'b' },
      preconditions: [],
      changes: [{ key: resourcePrefix(certificatesigningrequests) + name, value }],
    })
  }
  await write('own', [])
  await write('approved', [{ type: 'Approved', status: 'True', reason: 'Test' }])
  for (const name of ['own', 'approved']) {
    const { status } = await once(name, (one) => one.status?.conditions?.at(-1)?.type === 'Failed')
    expect(status?.conditions?.at(-1)?.message).toContain('not verified')
    expect(status?.certificate).toBeUndefined()
  }
})

test('requests go after their time', async () => {
  await ask('forgotten', 'CN=alice', {})
  await control.stop()
  await lead(2, 23 * hourMs)
  await client.resource(certificatesigningrequests).get('forgotten')
  await control.stop()
  const { metadata } = await client.resource(certificatesigningrequests).list()
  await lead(3, 25 * hourMs)
  for await (const event of client.resource(certificatesigningrequests).watch(metadata)) {
    if (event.type === 'DELETED') break
  }
})
