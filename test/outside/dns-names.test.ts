/** One node with BIND on its router, Avahi beside it, and Avahi on a laptop. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ResponderFiles } from '../../agent/feature/network/load-balancer/responder/files.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { type Avahi, type Bind, NameServers } from './name-servers.ts'

const timeoutMs = 300_000
/** Skein must open it for mDNS and for the discovery of nodes. The second chain sees what the first has accepted. */
const firewall = `table ip host {
  chain input { type filter hook input priority 0; policy drop; iif lo accept; ct state established,related accept; }
  chain accepted { type filter hook input priority 10; ip saddr 192.168.1.9 udp dport 49736 counter; }
}\n`
let lab: Lab
let servers: NameServers
let node: Server
let laptop: Host
let bind: Bind
let beside: Avahi
let overIpv6: Avahi

beforeAll(async () => {
  servers = await NameServers.unpack()
  lab = await Lab.forTest('dns')
  const segment = await lab.segment()
  const { router } = await segment.network('home', 1, 'plain')
  node = await lab.networkServer('node', router, 1, 2, { images: [], flags: ['--dht', 'none', '--site', 'home'] })
  laptop = await segment.networkHost('laptop', router, 1, 9)
  await node.host.output(['nft', '-f', '-'], { stdin: firewall })
  await node.up()
  // The filler makes a zone transfer span several messages.
  const records = ['printer A 192.168.1.50', '$GENERATE 1-3000 filler-$ A 192.168.1.51']
  ;[bind, beside, overIpv6] = await Promise.all([
    servers.bind(router, records),
    servers.avahi(node.host, 'nas', 4),
    servers.avahi(laptop, 'laptop', 6),
  ])
  await until(
    'the node has its site',
    async () => (await node.kubectl(['get', 'nodes', '-l', 'skein.local/site'])) !== '',
  )
}, timeoutMs)

afterAll(async () => {
  await servers?.close()
  await lab?.close()
}, timeoutMs)

const add = (zone: string, server = '192.168.1.1') =>
  node.ask('dns', 'add', zone, '--server', server, '--key-file', servers.keyFile)
const listed = (text: string) => until(text, async () => (await node.ask('dns', 'list')).includes(text))
const resolves = (name: string, type: string, value: string) => untilEqual(name, () => bind.lookUp(name, type), value)
const annotate = (...pairs: string[]) =>
  node.kubectl([
    'annotate',
    '--overwrite',
    'service/mqtt',
    ...pairs.map((pair) => `external-dns.kubernetes.io/${pair}`),
  ])

test(
  "the neighbours' discovery passes the server's firewall",
  async () => {
    await until('a datagram is accepted', async () => {
      await laptop.output(['bash', '-c', 'echo hello >/dev/udp/239.255.83.107/49736'])
      return /counter packets [1-9]/.test(await node.host.output(['nft', 'list chain ip host accepted']))
    })
  },
  timeoutMs,
)

test(
  'a zone is checked before it is stored',
  async () => {
    expect(await add('other.test').catch(String)).toContain('has no zone')
    expect(await add('frozen.test').catch(String)).toContain('update policy')
    expect(await add('hidden.test').catch(String)).toContain('allow-transfer')
    expect(await add('shop.test', '192.168.1.9').catch(String)).toContain('ECONNREFUSED')
    const flags = ['--server', '192.168.1.1', '--key-file', '-', '--data-dir', node.dataDirectory]
    const { stderr } = await node.skein(['dns', 'add', 'shop.test', ...flags], { stdin: 'hmac-sha256:skein:aHVzaA==' })
    expect(stderr).toContain('rejected the TSIG key')
    expect(await node.ask('dns', 'list')).toContain('there is no DNS zone')
  },
  timeoutMs,
)

test(
  'BIND follows the objects, and a foreign record survives a clash',
  async () => {
    await add('Shop.Test.')
    const rules = ['web.shop.test', '*.apps.shop.test', 'printer.shop.test', 'web.local'].map(
      (host) => `--rule=${host}/*=web:80`,
    )
    await node.kubectl(['create', 'ingress', 'web', ...rules])
    await node.kubectl(['create', 'service', 'loadbalancer', 'mqtt', '--tcp=1883'])
    await annotate('hostname=mqtt.shop.test,mqtt.local')
    for (const name of ['web', 'any.apps', 'mqtt']) await resolves(`${name}.shop.test`, 'A', '192.168.1.2')
    expect(await bind.lookUp('a-web.shop.test', 'TXT')).toContain('external-dns/resource=ingress/default/web')
    await listed('Skein did not create')
    await until('status warns', async () => JSON.stringify(await node.status()).includes('dns-name-unpublished'))
    expect(await node.kubectl(['get', '--raw', '/metrics'])).toContain('skein_site_dns_names{')
    await annotate('target=printer.shop.test')
    await resolves('mqtt.shop.test', 'CNAME', 'printer.shop.test.')
    await annotate('target=fd00::7')
    await resolves('mqtt.shop.test', 'AAAA', 'fd00::7')
  },
  timeoutMs,
)

test(
  'Avahi resolves names over IPv4 and IPv6, and keeps its own name',
  async () => {
    await node.ask('dns', 'add', 'local')
    await untilEqual('over IPv4', () => beside.resolve('web.local'), '192.168.1.2')
    await untilEqual('over IPv6', () => overIpv6.resolve('mqtt.local', 6), 'fd00::7')
    await annotate('hostname=mqtt.shop.test,laptop.local')
    await until('the laptop defends its name', async () =>
      /^laptop\.local .*conflict/m.test(await node.ask('dns', 'list')),
    )
  },
  timeoutMs,
)

test(
  'names follow a Service to its pool address',
  async () => {
    await node.ask('pool', 'add', 'home', '192.168.1.240-192.168.1.249')
    await annotate('target-', 'hostname=mqtt.shop.test,pool.local')
    for (const name of ['web', 'any.apps', 'mqtt'])
      await until(name, async () => /^192\.168\.1\.24\d$/.test(await bind.lookUp(`${name}.shop.test`, 'ANY')))
    await untilEqual('by mDNS', () => beside.resolve('pool.local'), await bind.lookUp('mqtt.shop.test'))
  },
  timeoutMs,
)

test(
  "removing the zone deletes only Skein's unchanged records",
  async () => {
    await bind.update('update delete web.shop.test A', 'update add web.shop.test 60 A 192.168.1.60')
    for (const zone of ['local', 'shop.test']) await node.ask('dns', 'remove', zone)
    await listed('there is no DNS zone')
    const left = await Promise.all(
      ['printer', 'web', 'a-web', 'mqtt', 'aaaa-mqtt', 'any.apps'].map((name) =>
        bind.lookUp(`${name}.shop.test`, 'ANY'),
      ),
    )
    expect(left).toEqual(['192.168.1.50', '192.168.1.60', '', '', '', ''])
  },
  timeoutMs,
)

test(
  'a practice restore changes no record, announces no address, and sends no alert',
  async () => {
    await add('shop.test')
    await until('mqtt is published', async () => (await bind.lookUp('mqtt.shop.test')) !== '')
    await node.ask('notify', 'add', 'chat', '--after', '1d', '--webhook', 'http://192.168.1.9:9/')
    const responder = ResponderFiles.of(dataDirectoryAt(node.dataDirectory)).directory
    expect(existsSync(responder)).toBe(true)
    const file = join(node.directory, 'backup')
    await node.ask('backup', 'save', file, '--plain')
    await node.end('SIGTERM')
    await node.uninstall('--state')
    await node.ask('backup', 'restore', file, '--name', node.name, '--practice')
    await node.up()

    await node.kubectl(['delete', 'service', 'mqtt', '--wait=false'])
    expect(await node.ask('notify', 'test', 'chat').catch(String)).toContain('a practice cluster sends no alerts')
    expect(await node.ask('dns', 'list').catch(String)).toContain('a practice cluster publishes no names')
    expect(await bind.lookUp('mqtt.shop.test')).not.toBe('')
    expect(existsSync(responder)).toBe(false)
  },
  timeoutMs,
)
