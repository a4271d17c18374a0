/** Certificates from Pebble, Let's Encrypt's ACME server for tests, and from the cluster's own authority; curl is the judge. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import { leaderOf } from '../lab/leader.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { serveAcme } from './acme-server.ts'
import { OutsideHost } from './outside-host.ts'

const bindingKey = randomBytes(32).toString('base64url')
const servers: Server[] = []
let lab: Lab
let outside: OutsideHost
let directoryUrl: string
/** Every name leads to it, and it does not lead at first. */
let asked: Server

const addressOf = (server: Server) => `51.10.0.${servers.indexOf(server) + 1}`

beforeAll(async () => {
  lab = await Lab.forTest('acme')
  for (const number of [1, 2, 3]) {
    const server = await lab.publicServer(`s${number}`, number, { images: [], flags: ['--dht', 'none'] })
    await server.start(servers[0] ? ['--join', await servers[0].token()] : [])
    await server.ready()
    servers.push(server)
  }
  await until('three voters', async () => (await servers[0]!.status())?.quorum?.voters.length === 3, 300_000)
  const leader = await leaderOf(servers)
  asked = servers.findLast((server) => server !== leader)!
  await asked.writeKubeconfig()
  outside = await OutsideHost.open(lab, ['pebble'])
  directoryUrl = await serveAcme(outside, {
    nodeAddress: addressOf(asked),
    rejectedNoncesPercent: 25,
    settings: {
      certificateValidityPeriod: 90,
      externalAccountBindingRequired: true,
      externalAccountMACKeys: { shop: bindingKey },
    },
  })
}, 900_000)
afterAll(async () => {
  await outside?.close()
  await lab?.close()
}, 300_000)

const annotation = 'cert-manager.io/cluster-issuer=letsencrypt-prod'
const ingress = (name: string, ...hosts: string[]) =>
  asked.kubectl([
    'create',
    'ingress',
    name,
    '--annotation',
    annotation,
    ...hosts.map((host) => `--rule=${host}/*=web:80,tls=${name}`),
  ])

/** The serial number of what a server shows for a host, once that is good by this authority and is not the one of before. */
async function served(server: Server, host: string, authority: string, before?: string): Promise<string> {
  let serial: string | undefined
  const beganMs = performance.now()
  await until(
    `${server.name} shows a new certificate for ${host}`,
    async () => {
      await Bun.sleep(250)
      const { exitCode, stdout } = await outside.curl(
        '--cacert',
        outside.path(authority),
        '--resolve',
        `${host}:443:${addressOf(server)}`,
        '-w',
        '%{certs}',
        `https://${host}/`,
      )
      serial = /Serial Number:(.*)/.exec(stdout)?.[1]
      return exitCode === 0 && serial !== before
    },
    200_000,
  ).catch(async (error) => {
    throw new Error(`${error.message}\n${await asked.kubectl(['events'])}`)
  })
  console.log(`${host} on ${server.name} by ${authority}: after ${Math.round(performance.now() - beganMs)} ms`)
  return serial!
}

test('an issuer is set up by one command, which says what is missing', async () => {
  const flags = ['--server', directoryUrl, '--email', 'ops@example.com']
  const add = (...more: string[]) => {
    flags.push(...more)
    return asked.ask('certificate', 'add-issuer', ...flags)
  }
  expect(await messageOf(add())).toContain('is not trusted (UNABLE_TO')
  expect(await messageOf(add('--ca-file', outside.path('ca.crt')))).toContain('then add --agree-terms')
  expect(await messageOf(add('--agree-terms'))).toContain('give --eab-id')
  await add('--eab-id', 'shop', '--eab-key-file', outside.write('binding', `${bindingKey}\n`))
  expect(await messageOf(add())).toContain('already exists')
}, 300_000)

test("the cluster's first Ingress gets its certificate through a node that does not lead, and all nodes show it", async () => {
  await ingress('shop', 'shop.example.com', 'www.example.com')
  for (const server of servers) await served(server, 'www.example.com', 'pebble.crt')
  expect(await asked.kubectl(['events'])).not.toContain('NotIssued')
}, 600_000)

test("a private name gets one of the cluster's own authority, which does not vouch for the API", async () => {
  outside.write('sites.crt', await asked.ask('certificate', 'trust'))
  await asked.kubectl(['create', 'ingress', 'till', '--rule=till.shop.internal/*=web:80,tls'])
  await served(asked, 'till.shop.internal', 'sites.crt')
  const part = async (key: string) =>
    outside.write(
      `till.${key}`,
      atob(await asked.kubectl(['get', 'secret', 'till-skein-tls', '-o', `jsonpath={.data.tls\\.${key}}`])),
    )
  const asClient = asked.kubectl([
    '--client-certificate',
    await part('crt'),
    '--client-key',
    await part('key'),
    'auth',
    'whoami',
  ])
  expect(await asClient.catch(String)).not.toContain('till.shop.internal')
  const api = await asked.host.run([
    'curl',
    '-sS',
    '--cacert',
    outside.path('sites.crt'),
    'https://localhost:6443/version',
  ])
  expect(api.stderr).toContain('certificate problem')
}, 600_000)

test('a Gateway gets one too, where its definitions come later', async () => {
  await asked.kubectl(['apply', '-f', '-'], { stdin: await asked.ask('ingress', 'crds') })
  await asked.kubectl(['wait', '--for=condition=Established', 'crd', '--all', '--timeout=100s'])
  const annotations = { 'cert-manager.io/issuer': 'default', 'cert-manager.io/private-key-algorithm': 'RSA' }
  const listener = {
    name: 'web',
    hostname: 'gate.example.com',
    port: 443,
    protocol: 'HTTPS',
    tls: { certificateRefs: [{ name: 'gate' }] },
  }
  const gateway = {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'Gateway',
    metadata: { name: 'gate', annotations },
    spec: { gatewayClassName: 'skein', listeners: [listener] },
  }
  await asked.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(gateway) })
  await served(asked, 'gate.example.com', 'pebble.crt')
}, 600_000)

test('a name that leads elsewhere is one event', async () => {
  await outside.curl(
    '-d',
    JSON.stringify({ host: 'lost.example.com', addresses: [outside.address] }),
    'http://127.0.0.1:8055/add-a',
  )
  await ingress('lost', 'lost.example.com')
  await until('an event', async () =>
    (await asked.kubectl(['events'])).includes('lost.example.com must lead to port 80 of a node'),
  )
  console.log(await asked.kubectl(['events', '--for', 'ingress/lost']), await asked.ask('certificate', 'list'))
}, 300_000)

test('the leader loses its power, and the next one renews', async () => {
  const leader = await leaderOf(servers)
  await leader.writeKubeconfig()
  const metrics = await leader.kubectl(['get', '--raw', '/metrics'])
  expect(metrics).toContain('skein_certificate_expiration_timestamp_seconds{certificate="default/shop"}')
  expect(metrics.split('# TYPE skein_certificate_expiration')).toHaveLength(2)
  await leader.powerOff()
  const before = await served(asked, 'shop.example.com', 'pebble.crt')
  await served(asked, 'shop.example.com', 'pebble.crt', before)
}, 600_000)
