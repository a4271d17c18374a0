/** The controller against Pebble and BIND on loopback. Needs Debian's bind9. */
import { afterAll, expect, spyOn, test } from 'bun:test'
import { Resolver } from 'node:dns/promises'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { closeMemoryApi, openMemoryApi } from '../../../../api/local/test/memory-api.ts'
import { events, ingresses, namespaces, secrets } from '../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { createCa, issueCertificate } from '../../../../mesh/identity/certificate.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { debianProgram } from '../../../../test/kubectl/debian-program.ts'
import { until } from '../../../../test/lab/until.ts'
import { attemptIn, attemptSecretType } from './acme-attempts.ts'
import { Administration } from './administration.ts'
import { CertificateController } from './controller.ts'
import { storedCertificateIn } from './secret.ts'

// The release in bookworm has no renewal information.
const pebbleProgram = process.env.SKEIN_PEBBLE ?? debianProgram({ name: 'pebble', suite: 'trixie' }, 'usr/bin/pebble')
const directory = mkdtempSync(join(tmpdir(), 'skein-dns-'))
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}
function freePort(): number {
  using listener = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
  return listener.port
}
const [dnsPort, acmePort] = [freePort(), freePort()]
const [dnsServer, server] = [`127.0.0.1:${dnsPort}`, `https://127.0.0.1:${acmePort}/dir`]
const key = Bun.spawnSync(['/usr/sbin/tsig-keygen', 'Skein']).stdout.toString()
write(
  'zone',
  '$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A 127.0.0.1\nshop CNAME @\n_acme-challenge.moved.shop CNAME @\n',
)
const named = `${key} controls {};
options { directory "${directory}"; pid-file none; session-keyfile none; recursion no; dnssec-validation no; notify no;
  listen-on port ${dnsPort} { 127.0.0.1; }; listen-on-v6 { none; }; };
zone "example.org" { type primary; file "zone"; update-policy { grant skein subdomain shop.example.org TXT; }; };`
const authority = await createCa('test', Date.now(), 86_400_000)
const tls = await issueCertificate(authority, {
  commonName: 'pebble',
  addresses: ['127.0.0.1'],
  uses: ['server'],
  nowMs: Date.now(),
  lifetimeMs: 3600_000,
})
const pebble = {
  listenAddress: `127.0.0.1:${acmePort}`,
  certificate: write('crt', tls.certificatePem),
  privateKey: write('key', tls.keyPem),
}
const children = [
  ['/usr/sbin/named', '-g', '-n', '1', '-c', write('named.conf', named)],
  [pebbleProgram, '-strict', '-dnsserver', dnsServer, '-config', write('pebble.json', JSON.stringify({ pebble }))],
].map((command) => Bun.spawn(command, { env: { PEBBLE_VA_NOSLEEP: '1' }, stdout: 'ignore', stderr: 'ignore' }))

const faults = { failsDownload: false, advisesRenewal: false }
const orders: { replaces?: string; profile?: string }[] = []
const realFetch = fetch
const spy = spyOn(globalThis, 'fetch').mockImplementation((async (target: URL, init: RequestInit) => {
  const url = String(target)
  if (faults.failsDownload && url.includes('/certZ/')) return new Response('', { status: 503 })
  const response = await realFetch(url, init)
  if (response.ok && url.endsWith('/order-plz'))
    orders.push(JSON.parse(Buffer.from(JSON.parse(String(init.body)).payload, 'base64url').toString()))
  if (url === server && response.ok) {
    // Pebble 2.6 has no profiles, and ignores that field of an order.
    const listed = (await response.json()) as { meta: object }
    return Response.json({ ...listed, meta: { profiles: { default: '' }, ...listed.meta } })
  }
  const isAdvised = faults.advisesRenewal && response.ok && url.includes('renewalInfo')
  return isAdvised ? Response.json({ suggestedWindow: { start: new Date(0), end: new Date(1000) } }) : response
}) as typeof fetch)

const api = await openMemoryApi()
const { client } = api
let aheadMs = 0
const clock = { ...systemClock, nowMs: () => Date.now() + aheadMs }
const options = {
  client,
  authority,
  clusterDomain: 'cluster.local',
  nodeNames: () => [],
  linkedAddresses: () => [],
  clock,
  log,
}
let running = new CertificateController(options)
const resolver = new Resolver({ timeout: 1000, tries: 1 })
resolver.setServers([dnsServer])

afterAll(async () => {
  for (const child of children) child.kill('SIGKILL')
  await running.stop()
  spy.mockRestore()
  await closeMemoryApi(api)
  rmSync(directory, { recursive: true })
})

async function elect(): Promise<void> {
  await running.stop()
  for (const { metadata } of (await client.resource(events).list()).items)
    await client.resource(events, metadata!.namespace).delete(metadata!.name!)
  running = new CertificateController(options)
}
const ofType = async (type: string) => (await client.resource(secrets).list({ fieldSelector: `type=${type}` })).items
const eventWith = (words: string) =>
  until(words, async () => (await client.resource(events).list()).items.some(({ message }) => message?.includes(words)))
const ask = (namespace: string, hosts: string[]) =>
  client
    .resource(ingresses, namespace)
    .create({ metadata: { name: 'web' }, spec: { rules: hosts.map((host) => ({ host })), tls: [{ hosts }] } })

test('adding an issuer checks the key, the zone and the update policy', async () => {
  for (const name of ['kube-system', 'tenant']) await client.resource(namespaces).create({ metadata: { name } })
  await until('both servers respond', () =>
    Promise.all([resolver.resolveNs('example.org'), realFetch(server, { tls: { ca: authority.certificatePem } })]).then(
      Boolean,
      () => false,
    ),
  )
  const add = (domain: string, key: string, allowed = ['default'], profile = 'default') =>
    new Administration(options).addIssuer(
      {
        name: 'default',
        server,
        caPem: authority.certificatePem,
        agreesToTerms: true,
        domains: [domain],
        namespaces: allowed,
        profile,
        dns: { provider: 'rfc2136', server: dnsServer, key, checkServers: [dnsServer] },
      },
      AbortSignal.timeout(60_000),
    )
  await expect(add('shop.example.org', 'hmac-sha256:skein:aHVzaA==')).rejects.toThrow('rejected the TSIG key')
  await expect(add('example.net', key)).rejects.toThrow('has no zone')
  await expect(add('example.org', key)).rejects.toThrow('update policy')
  await expect(add('shop.example.org', key, [])).rejects.toThrow('must list its namespaces')
  await expect(add('moved.shop.example.org', key)).rejects.toThrow('is a CNAME')
  await expect(add('shop.example.org', key, ['default'], 'huge')).rejects.toThrow('choose one of default')
  await add('shop.example.org', key)
}, 120_000)

test('another namespace gets no certificate', async () => {
  await ask('tenant', ['a.b.shop.example.org'])
  await eventWith('tenant may not use the issuer')
  expect(orders).toEqual([])
}, 120_000)

test('a wildcard order, its key and its back-off survive a 503 and elections', async () => {
  const names = ['*.shop.example.org', 'shop.example.org']
  faults.failsDownload = true
  // The wildcard covers the third host, so the order leaves it out.
  await ask('default', [...names, 'www.shop.example.org'])
  await eventWith('status 503')
  faults.failsDownload = false
  const { pending } = attemptIn((await ofType(attemptSecretType))[0])
  await elect()
  await eventWith('status 503')
  await running.stop()
  aheadMs = 3 * 60_000
  await elect()
  await eventWith('has a certificate from https')
  const [secret] = await ofType('kubernetes.io/tls')
  expect(storedCertificateIn(secret!)!.names.sort()).toEqual(names)
  expect(atob(secret!.data!['tls.key']!)).toBe(pending!.keyPem)
  expect((await new Administration(options).list()).certificates).toMatchObject([{ issuer: 'default' }])
  expect([orders.length, await ofType(attemptSecretType)]).toEqual([1, []])
  await expect(resolver.resolveTxt('_acme-challenge.shop.example.org')).rejects.toThrow('ENOTFOUND')
}, 120_000)

test('a certificate is renewed when the CA advises it', async () => {
  faults.advisesRenewal = true
  await elect()
  await eventWith('has a certificate from https')
  expect(orders.map(({ replaces }) => replaces)).toEqual([undefined, expect.stringContaining('.')])
  expect(orders.map(({ profile }) => profile)).toEqual(['default', 'default'])
}, 120_000)
