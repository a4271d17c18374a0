import { expect, test } from 'bun:test'
import { X509Certificate as NodeCertificate } from 'node:crypto'
import { connect, createServer } from 'node:tls'
import { createCa, issueCertificate, type KeyedCertificate, validCa } from './certificate.ts'

const yearMs = 365 * 24 * 3600_000
const nowMs = Date.now()

async function pair() {
  const authority = await createCa('skein-test', nowMs, 10 * yearMs)
  const server = await issueCertificate(authority, {
    commonName: 'node-1',
    dnsNames: ['kubernetes.default.svc'],
    addresses: ['127.0.0.1', 'fd00::1'],
    uses: ['server'],
    nowMs,
    lifetimeMs: yearMs,
  })
  const client = await issueCertificate(authority, {
    commonName: 'admin',
    organizations: ['system:masters', 'ops'],
    uses: ['client'],
    nowMs,
    lifetimeMs: yearMs,
  })
  return { authority, server, client }
}

test('certificates carry names, groups, uses, and are valid as early as their authority', async () => {
  const { authority, server, client } = await pair()
  const parsed = new NodeCertificate(server.certificatePem)
  expect(parsed.checkIssued(new NodeCertificate(authority.certificatePem))).toBe(true)
  expect(parsed.verify(new NodeCertificate(authority.certificatePem).publicKey)).toBe(true)
  expect(parsed.checkHost('kubernetes.default.svc')).toBe('kubernetes.default.svc')
  expect(parsed.checkIP('127.0.0.1')).toBe('127.0.0.1')
  expect(new Date(parsed.validFrom).getTime()).toBeLessThanOrEqual(nowMs - 24 * 3600_000)
  expect(new NodeCertificate(client.certificatePem).subject).toBe('O=system:masters\nO=ops\nCN=admin')
})

test('a certificate never outlives its authority', async () => {
  const authority = await createCa('short', nowMs, 1000_000)
  const issued = await issueCertificate(authority, { commonName: 'x', uses: ['client'], nowMs, lifetimeMs: yearMs })
  expect(new NodeCertificate(issued.certificatePem).validTo).toBe(new NodeCertificate(authority.certificatePem).validTo)
})

function handshake(authority: KeyedCertificate, server: KeyedCertificate, client: KeyedCertificate) {
  return new Promise<{ authorized: boolean }>((resolve, reject) => {
    const listener = createServer(
      { cert: server.certificatePem, key: server.keyPem, ca: authority.certificatePem, requestCert: true },
      (socket) => {
        resolve({ authorized: socket.authorized })
        socket.end()
        listener.close()
      },
    )
    listener.on('tlsClientError', reject)
    listener.listen(0, '127.0.0.1', () => {
      const { port } = listener.address() as { port: number }
      const options = { ca: authority.certificatePem, cert: client.certificatePem, key: client.keyPem }
      connect({ host: '127.0.0.1', port, servername: 'kubernetes.default.svc', ...options }).on('error', reject)
    })
  })
}

test('a TLS handshake verifies both sides', async () => {
  const { authority, server, client } = await pair()
  expect(await handshake(authority, server, client)).toEqual({ authorized: true })
})

test('an authority renews itself, and what either signed is trusted by both', async () => {
  const authority = await createCa('skein-test', nowMs - 21 * yearMs, 30 * yearMs)
  expect(await validCa(authority, nowMs - 2 * yearMs)).toBe(authority)
  const renewed = await validCa(authority, nowMs)
  expect(renewed.certificatePem).not.toBe(authority.certificatePem)
  expect(Date.parse(new NodeCertificate(renewed.certificatePem).validTo)).toBeGreaterThan(nowMs + 29 * yearMs)
  const request = { commonName: 'x', dnsNames: ['kubernetes.default.svc'], nowMs, lifetimeMs: yearMs }
  const leaves = (by: KeyedCertificate) =>
    Promise.all([
      issueCertificate(by, { ...request, uses: ['server'] }),
      issueCertificate(by, { ...request, uses: ['client'] }),
    ])
  const [oldServer, oldClient] = await leaves(authority)
  const [newServer, newClient] = await leaves(renewed)
  expect(await handshake(authority, newServer, newClient)).toEqual({ authorized: true })
  expect(await handshake(renewed, oldServer, oldClient)).toEqual({ authorized: true })
})
