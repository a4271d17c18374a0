import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import {
  conditionOf,
  deployEverywhere,
  exitCodeOf,
  failingOn,
  nodeOf,
  probedOn,
  startAnew,
  untilAllReach,
  wipe,
} from '../lab/pod-paths.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

let lab: Lab
let s1: Server
let s2: Server

beforeAll(async () => {
  lab = await Lab.forTest('paths')
  const equipment = { flags: ['--dht', 'none'], images: [] }
  s1 = await lab.publicServer('s1', 1, equipment)
  s2 = await lab.publicServer('s2', 2, equipment)
  await startAnew(s1)
  await startAnew(s2, '--join', await s1.token())
}, 300_000)

afterAll(() => lab.close(), 300_000)

test('after a restore on the second server, the Nodes keep their ranges and pods reach each other', async () => {
  await s1.kubectl(['label', 'node', 's2', 'shop=north'])
  const snapshot = join(s2.directory, 'snapshot')
  await s1.ask('backup', 'save', snapshot, '--plain')
  await Promise.all([s1, s2].map(wipe))
  await s2.ask('backup', 'restore', snapshot, '--name', 's2')
  await startAnew(s2)
  await startAnew(s1, '--join', await s2.token())
  await deployEverywhere(s2)
  await untilAllReach([s1, s2])
  expect(await nodeOf(s2)).toMatchObject({ metadata: { labels: { shop: 'north' } }, spec: { podCIDR: '10.42.1.0/24' } })
  await untilEqual('the probes', () => probedOn(s1), { s2: 'ok' })
  expect(await exitCodeOf(s1, 'status', '--strict')).toBe(0)
}, 300_000)

test("forwarding, the route to Services and a pod's route are restored", async () => {
  const routes = async () => (await s1.host.output(['ip', 'route'])).replace(/ scope \w+/g, '')
  const before = await routes()
  await s1.host.output([
    'sh',
    '-ec',
    'sysctl -qw net.ipv4.ip_forward=0; ip route del 10.43.0.0/16; ip route del 10.42.0.2',
  ])
  await untilEqual('the routes', routes, before)
  await untilAllReach([s1, s2])
}, 300_000)

test('a firewall that drops packets between pods is reported, and moves no pod', async () => {
  const chain = 'type filter hook forward priority 0; ip saddr 10.42.0.0/16 drop;'
  await s1.host.output(['nft', `table ip strict { chain forwarded { ${chain} }; }`])
  await untilEqual('the failing checks', () => failingOn(s1), ['pod-to-pod'])
  expect(await s1.ask('status')).toContain("! pods on this node cannot reach each other: let the host's firewall")
  expect([await exitCodeOf(s1, 'status', '--strict'), await exitCodeOf(s1, 'network')]).toEqual([1, 1])
  expect(await s1.kubectl(['get', '--raw', '/metrics'])).toContain('skein_health_check_failing{check="pod-to-pod"')
  await until('the condition', async () => (await conditionOf(s2, 'HealthCheckFailing', 's1'))?.status === 'True')
  expect((await conditionOf(s1, 'Ready'))?.status).toBe('True')
  expect((await nodeOf(s1)).spec?.taints).toBeUndefined()
}, 300_000)

test('that failure is acknowledged on the other node, which silences --strict until it is taken back', async () => {
  const refusal = async (...flags: string[]) =>
    (await s2.skein(['status', ...flags, '--data-dir', s2.dataDirectory])).stderr
  expect(await refusal('--acknowledge', 'pod-to-nowhere')).toContain('there is no warning with the code')
  expect(await refusal('--acknowledge', 'disk-failing', '--subject', 'none')).toMatch(
    /is not active .*pod-to-pod on s1/,
  )
  expect(await s2.ask('status', '--acknowledge', 'pod-to-pod')).toContain('acknowledged pod-to-pod on s1')
  await untilEqual('--strict passes', () => exitCodeOf(s1, 'status', '--strict'), 0)
  expect(await s1.ask('status')).toMatch(
    /^- acknowledged: pods on this node cannot reach each other.* \[pod-to-pod\]$/m,
  )
  expect(await s1.kubectl(['get', '--raw', '/metrics'])).toContain(
    'skein_warning{code="pod-to-pod",subject="",severity="critical",acknowledged="true"} 1',
  )
  const asTenant = ['--as', 'system:serviceaccount:default:default', '--namespace', 'kube-system']
  const deletion = s1.kubectl(['delete', 'configmap', 'skein-acknowledged-warnings', ...asTenant])
  expect(await messageOf(deletion)).toContain('Forbidden')
  await s1.ask('status', '--unacknowledge', 'pod-to-pod')
  expect(await exitCodeOf(s1, 'status', '--strict')).toBe(1)
}, 300_000)
