/** The features' commands against a real node: each request passes the node's schema and reaches a registered handler. */

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { release } from '../../agent/framework/release.ts'
import { portCatalogue } from '../../scripts/reference-pages/port-catalogue.ts'
import { createSigningKey, signRelease } from '../fixtures/signed-release.ts'
import { failureOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

let lab: Lab
let server: Server

beforeAll(async () => {
  lab = await Lab.forTest('commands')
  server = await lab.server('s1', { flags: ['--dht', 'none'], images: [] })
  await server.up()
}, 300_000)
afterAll(() => lab?.close(), 300_000)

/** The JSON output of a command line that succeeds. */
async function skein(line: string) {
  return JSON.parse(await server.ask(...line.split(' '), '--output', 'json'))
}

const errorOf = async (line: string) => (await failureOf(skein(line))).message

test('notify adds, lists, tests and removes a receiver', async () => {
  expect(await skein('notify add chat --webhook http://127.0.0.1:9/ --after 1h')).toEqual({ name: 'chat' })
  expect((await skein('notify list')).receivers).toMatchObject([{ name: 'chat', afterMs: 3_600_000 }])
  expect(await errorOf('notify test other')).toContain('there is no receiver other')
  expect(await skein('notify remove chat')).toEqual({ name: 'chat' })
}, 120_000)

test('support-bundle redacts a Secret, a token and a webhook URL that reached the log', async () => {
  await server.kubectl(['create', 'secret', 'generic', 'marked', '--from-literal=key=marker-one'])
  await skein('notify add marked --webhook http://127.0.0.1:9/marker2two')
  const secrets = ['marker-one', 'marker2two', await server.token()].flatMap((text) => [text, btoa(text)])
  await appendFile(join(server.directory, 'agent.log'), secrets.map((text) => `leaked ${text}\n`).join(''))
  const file = join(server.directory, 'bundle.tar.gz')
  expect((await skein(`support-bundle --out ${file}`)).nodes).toEqual([{ node: 's1', state: 'collected', notes: [] }])
  await skein('notify remove marked')
  const content = await server.host.output(['zcat', file])
  expect(content.match(/leaked \[redacted\]/g)).toHaveLength(secrets.length)
  expect(secrets.filter((text) => content.includes(text))).toEqual([])
  expect(await errorOf(`support-bundle --out ${file}`)).toContain('already exists')
  expect(await errorOf(`support-bundle --out ${file}.2 --node other`)).toContain('there is no node named other')
  expect(await errorOf('support-bundle --log-size 1G')).toContain('expected a number of KiB')
}, 120_000)

test.each([
  ['dashboard', 'dashboard close'],
  ['dashboard', 'dashboard --close'],
])(
  'skein %s serves the dashboard until skein %s',
  async (open, close) => {
    const isServed = async () => (await server.host.run(['curl', '-sf', 'http://127.0.0.1:6480/'])).exitCode === 0
    expect((await skein(`${open} --user ann --group shop`)).links[0]).toStartWith('http://127.0.0.1:6480/#/link/')
    expect(await isServed()).toBe(true)
    expect(await skein(close)).toEqual({ links: [] })
    expect(await isServed()).toBe(false)
  },
  120_000,
)

test('backup changes only the given part of the schedule, and takes, checks and saves snapshots', async () => {
  expect(await skein('backup schedule --every 6h')).toEqual({ every: '6h', keep: 7 })
  const [{ name }] = (await skein('backup take')).snapshots
  expect((await skein('backup list')).snapshots).toMatchObject([{ name }])
  expect(await skein('backup check')).toMatchObject([{ name }])
  expect((await skein('backup schedule --keep 1 --prune')).snapshots).toMatchObject([{ name }])
  const file = join(server.directory, 'saved.snapshot')
  expect(await skein(`backup save ${file} --plain`)).toEqual({ file, sizeBytes: Bun.file(file).size, isSealed: false })
}, 120_000)

test("certificate adds and removes a domain of the cluster's CA", async () => {
  expect(await skein('certificate add-domain a.example.org')).toEqual({ domains: ['a.example.org'] })
  expect(await skein('certificate add-domain b.example.org')).toEqual({ domains: ['a.example.org', 'b.example.org'] })
  expect(await skein('certificate remove-domain a.example.org')).toEqual({ domains: ['b.example.org'] })
  expect((await skein('certificate trust')).domains).toContain('b.example.org')
  expect(await skein('certificate remove-domain b.example.org')).toEqual({ domains: [] })
  expect(await skein('certificate list')).toEqual({ issuers: [], certificates: [] })
  expect(await errorOf('certificate remove-issuer')).toContain('there is no issuer default')
}, 120_000)

test('pool adds and lists a pool', async () => {
  const pool = { name: 'shop', addresses: ['192.168.77.240/30', '192.168.78.240/30'] }
  expect(await skein('pool enable')).toEqual({})
  expect(await skein(`pool add shop ${pool.addresses.join(' ')}`)).toEqual(pool)
  expect((await skein('pool list')).pools).toMatchObject([pool])
}, 120_000)

test('publish, ingress and monitoring query the node', async () => {
  expect((await skein('publish key')).key).toMatch(/^[0-9a-f]{64}$/)
  expect(await errorOf('publish add service/web -n shop')).toContain('there is no service/web in the namespace shop')
  expect(await skein('publish remove service/kubernetes')).toMatchObject({ status: 'not published' })
  expect(await skein('ingress list')).toEqual([])
  expect((await skein('monitoring -n shop')).items[0].metadata.namespace).toBe('shop')
}, 120_000)

/** The node's listening sockets in the catalogue's terms, such as `TCP overlay 28443`. */
async function listeningSockets(): Promise<string[]> {
  const { stdout } = await server.host.run(['ss', '--no-header', '--listening', '--numeric', '--tcp', '--udp'])
  const sockets = [...stdout.matchAll(/^(tcp|udp) +\S+ +\d+ +\d+ +(\S+):(\d+) /gm)].map(([, name, host = '', text]) => {
    const [protocol, port] = [name!.toUpperCase(), Number(text)]
    if (`${protocol} ${port}` === 'UDP 49736') return 'UDP multicast 49736'
    const address = host === '127.0.0.1' ? 'loopback' : host.startsWith('10.44.') ? 'overlay' : 'all'
    return `${protocol} ${address} ${port >= 32_768 ? 'ephemeral' : port}`
  })
  return [...new Set(sockets)].sort()
}

function documentedSockets(...conditions: string[]): string[] {
  return portCatalogue
    .filter(
      ({ when, address, isRedirect }) => conditions.includes(when) && !isRedirect && address !== 'probe namespace',
    )
    .flatMap(({ protocols, address, ports }) =>
      protocols.flatMap((protocol) =>
        (ports.length > 0 ? ports : ['ephemeral']).map((port) => `${protocol} ${address} ${port}`),
      ),
    )
    .sort()
}

test('the node listens on exactly the ports that docs/reference/ports.md lists', async () => {
  await untilEqual('the sockets match the catalogue', listeningSockets, documentedSockets('always'))
  await skein('dashboard')
  await server.kubectl(['create', 'ingress', 'shop', '--rule=shop.internal/*=shop:80,tls'])
  await untilEqual(
    'the sockets match the catalogue',
    listeningSockets,
    documentedSockets('always', 'dashboard', 'ingress'),
  )
  // No socket is bound to the kubelet port, so the test connects to it.
  const kubelet = await server.host.run(['curl', '-sk', '-w', '%{http_code}', 'https://10.44.0.1:10250/pods'])
  expect(kubelet.stdout).toMatch(/40[13]$/)
}, 120_000)

test('an Upgrade written with kubectl needs a trusted signature and the name cluster', async () => {
  const [folder, keyFile] = [server.directory, join(server.directory, 'release-key')]
  const files = [{ name: 'skein', kind: 'executable', target: release.target }]
  createSigningKey(keyFile)
  const { fingerprint } = await signRelease({ folder, keyFile, version: release.version, commit: 'same', files })
  expect(await server.kubectl(['get', 'crds'])).not.toContain('upgrades')
  expect(await skein(`upgrade trust ${keyFile}.pub`)).toEqual({ fingerprints: [fingerprint] })
  expect((await skein(`upgrade ${folder} --dry-run`)).upgrade.nodes).toMatchObject([{ name: 's1' }])
  const path = '/apis/skein.local/v1/upgrades'
  await untilEqual('the CRD is served', () => server.kubectl(['get', '--raw', path]).then(Boolean, () => false), true)
  const read = (name: string) => Bun.file(join(folder, name)).text()
  const spec = { manifest: await read('release.json'), signature: await read('release.json.sig') }
  const apply = (name: string, changes = {}) => {
    const object = { apiVersion: 'skein.local/v1', kind: 'Upgrade', metadata: { name }, spec: { ...spec, ...changes } }
    return server.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(object) })
  }
  expect((await failureOf(apply('other'))).message).toContain('metadata.name')
  expect((await failureOf(apply('cluster', { manifest: '{}' }))).message).toContain('does not match its content')
  expect((await failureOf(apply('cluster', { minHealthy: '1s' }))).message).toContain('from 30s to 1h')
  await apply('cluster')
  expect((await skein('upgrade status --watch')).upgrade.phase).toBe('Upgraded')
  expect(await server.kubectl(['get', '--raw', '/metrics'])).toContain('skein_upgrade_nodes_remaining 0')
}, 120_000)
