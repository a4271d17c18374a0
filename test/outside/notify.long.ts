/** Three servers, two of them behind NAT, tell a real mail server and a webhook what goes wrong. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { messageOf } from '../lab/failure.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { receivedMessages, serveMail } from './mail-server.ts'
import { OutsideHost } from './outside-host.ts'

let cluster: ClusterOfThree
let outside: OutsideHost
let s1: Server
let s2: Server
let s3: Server

beforeAll(async () => {
  cluster = await ClusterOfThree.open('notify', { images: [] })
  ;[s1, s2, s3] = cluster.servers as [Server, Server, Server]
  outside = await OutsideHost.open(cluster.lab, ['python3-aiosmtpd'])
  await serveMail(outside)
}, 600_000)
afterAll(async () => {
  await outside?.close()
  await cluster?.close()
}, 300_000)

const arrived = (words: string) => receivedMessages(outside, words)

async function toldToBoth(words: string): Promise<void> {
  const beganMs = performance.now()
  await until(words, () => arrived(words).length >= 2, 300_000)
  console.log(`after ${Math.round(performance.now() - beganMs)} ms:`, arrived(words)[0])
}

const mail = (port: number) => ['--mail', 'ops@shop.test', '--smtp', `${outside.address}:${port}`]
const login = (password = 'hush') => [
  '--user',
  'skein',
  '--password-file',
  outside.write('password', `${password}\r\n`),
]
const trust = () => ['--ca-file', outside.path('ca.crt')]

test('mail goes by STARTTLS, by TLS and by a relay; a password goes to no server that does not prove its name', async () => {
  const tried = async (...flags: string[]) => {
    await s2.ask('notify', 'add', 'trial', '--after', '1d', ...flags)
    return s2.ask('notify', 'test', 'trial').finally(() => s2.ask('notify', 'remove', 'trial'))
  }
  for (const port of [587, 465]) await tried(...mail(port), ...login(), ...trust())
  await tried(...mail(25), '--tls', 'optional')
  expect(await messageOf(tried(...mail(587), ...login('wrong'), ...trust()))).toContain('535')
  expect(await messageOf(tried(...mail(587), ...login()))).toContain('certificate')
  expect(await messageOf(tried(...mail(25), ...login()))).toContain('STARTTLS')
  await outside.host.output(['ip', 'address', 'add', '51.10.0.21/24', 'dev', 'wan'])
  await outside.host.output([
    'nft',
    `table ip alias { chain c { type nat hook prerouting priority 0; ip daddr 51.10.0.21 dnat to ${outside.address}; }; }`,
  ])
  for (const port of [587, 465]) {
    const underAnotherName = tried('--mail', 'ops@shop.test', '--smtp', `51.10.0.21:${port}`, ...login(), ...trust())
    expect(await messageOf(underAnotherName)).toContain('does not match')
  }
  expect(arrived('This is a test')).toHaveLength(3)
}, 300_000)

test("a node's trouble goes out from the one node that reaches the world", async () => {
  for (const { host } of [s1, s2]) await host.output(['ip', 'route', 'add', 'unreachable', outside.address])
  await s1.ask('notify', 'add', 'ops', '--after', '10s', ...mail(587), ...login(), ...trust())
  await s1.ask('notify', 'add', 'chat', '--after', '10s', '--webhook', `http://${outside.address}:8080/hush`)
  mkdirSync(join(s2.dataDirectory, 'manifests'), { recursive: true, mode: 0o700 })
  writeFileSync(join(s2.dataDirectory, 'manifests/broken.yaml'), 'kind: [')
  await toldToBoth('broken.yaml')
  expect(arrived('broken.yaml').map(({ peer }) => peer)).toEqual(['51.10.0.3', '51.10.0.3'])
}, 600_000)

test('sites that fall silent are reported, also by the last node, and each thing once', async () => {
  await s1.powerOff()
  await toldToBoth('Problem: s1 is cut off')
  await cluster.cutOff(s2)
  await s3.end('SIGKILL')
  await s3.start()
  await toldToBoth('Problem: s2 is cut off')
  await Promise.all([s1.start(), cluster.plugIn(s2)])
  for (const name of ['s1', 's2']) await toldToBoth(`Resolved: ${name} is cut off`)
  for (const words of ['broken.yaml', 'Problem: s1 is cut off', 'Problem: s2 is cut off', 'Resolved: s1 is cut off']) {
    expect([
      words,
      arrived(words)
        .map(({ to }) => to)
        .sort(),
    ]).toEqual([words, ['ops@shop.test', 'webhook']])
  }
  expect(arrived('s3 is cut off')).toEqual([])
  const logs = cluster.servers.map(({ directory }) => readFileSync(join(directory, 'agent.log'), 'utf8'))
  expect(logs + (await s3.ask('notify', 'list', '--output', 'json'))).not.toContain('hush')
}, 900_000)
