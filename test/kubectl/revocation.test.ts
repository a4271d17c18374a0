import { afterAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { leftoversOf } from '../../agent/feature/access/users/leftovers.ts'
import { usersOfNode } from '../../agent/feature/access/users/test/users-of-node.ts'
import { Sessions } from '../../agent/feature/operations/dashboard/server/sessions.ts'
import { nodes, pods } from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import { messageOf } from '../lab/failure.ts'
import { until } from '../lab/until.ts'
import { hostPodStreams } from './host-pod-streams.ts'
import { openStream } from './open-stream.ts'
import { kubectlPath, startTestServer } from './test-server.ts'

setDefaultTimeout(120_000)

const groups = ['system:masters']
const directory = mkdtempSync(join(tmpdir(), 'skein-revocation-'))
const store = new MemoryStore({ clock: systemClock })
const { ledger, admin, revocations } = await usersOfNode(store, directory)
const tokens = new Map(['bob', 'other'].map((name) => [name, { name, groups }]))
const api = await startTestServer({ revocations, tokens, podStreams: hostPodStreams }, store)
const children: Subprocess[] = []

await api.client.resource(nodes).create({ metadata: { name: 's1' } })
const spec = { nodeName: 's1', containers: [{ name: 'main', image: 'none' }] }
await api.client.resource(pods, 'default').create({ metadata: { name: 'till' }, spec })
await api.kubectl('patch', 'pod/till', '--subresource=status', '-p', '{"status":{"phase":"Running"}}')

afterAll(async () => {
  for (const child of children) child.kill()
  await ledger.stop()
  await api.stop()
  rmSync(directory, { recursive: true })
})

const exec = ['exec', '-i', 'till', '--', 'sh', '-c', 'echo open; cat']
const streams: [string[], Record<string, string>?][] = [
  [['get', 'pods', '--watch']],
  [['get', 'pods', '--watch'], { DISABLE_HTTP2: '1' }],
  [['logs', '--follow', 'till']],
  [exec],
  [exec, { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false' }],
  [['port-forward', 'till', ':80']],
  [['port-forward', 'till', ':80'], { KUBECTL_PORT_FORWARD_WEBSOCKETS: 'false' }],
]

test.each([
  ['certificate', 'ann', 'ann', []],
  ['token', 'bob', 'nobody', ['--token=bob']],
])('revoking the user of a %s ends all its streams, and no others', async (_, name, commonName, flags) => {
  const open = async (kubeconfig: string, args: string[], env?: Record<string, string>) => {
    const child = await openStream([kubectlPath, '--kubeconfig', kubeconfig, ...args], { ...env, HOME: directory })
    children.push(child)
    return child
  }
  const kubeconfig = await api.kubeconfig(commonName, groups)
  const other = await open(await api.kubeconfig('nobody', []), ['--token=other', ...exec])
  const own = await Promise.all(streams.map(([args, env]) => open(kubeconfig, [...flags, ...args], env)))
  const has = (count: number) => api.server.metrics.text().includes(`apiserver_longrunning_requests ${count}\n`)
  await until('all streams are open', () => has(streams.length + 1))
  await admin.revoke({ name })
  await Promise.all(own.map(({ exited }) => exited))
  await until('one stream is left', () => has(1))
  expect((await api.kubectlWith({ kubeconfig }, ...flags, 'get', '--raw=/metrics')).stderr).toContain('Unauthorized')
  expect(other.exitCode).toBeNull()
  other.kill()
  await until('no stream is left', () => has(0))
})

test('the objects that a user wrote or is bound by are listed', async () => {
  await api.kubectlWith({ kubeconfig: await api.kubeconfig('cy', groups) }, 'create', 'serviceaccount', 'spare')
  await api.kubectl('create', 'clusterrolebinding', 'cy', '--clusterrole=view', '--user=cy')
  expect(await leftoversOf(api.api.registry, 'cy')).toEqual([
    { kind: 'ClusterRoleBinding', name: 'cy', reason: 'names the user' },
    { kind: 'ServiceAccount', namespace: 'default', name: 'spare', reason: 'written by the user' },
  ])
})

test('the kubelet port and the dashboard refuse a revoked user, and accept a new link', async () => {
  const port = api.server.monitoring.openKubeletPort({ host: '127.0.0.1', port: 0, nodeName: 's1' })
  const ask = async () => (await api.kubectl(`--server=https://127.0.0.1:${port.port}`, 'get', '--raw=/healthz')).code
  const sessions = new Sessions(api.server.gateway, systemClock, () => [api.authority.certificatePem])
  const link = () => ({ link: sessions.link({ name: 'admin', groups }) })
  try {
    const [session, unused] = [await sessions.signIn(link(), ''), link()]
    expect(await ask()).toBe(0)
    await admin.revoke({ name: 'admin' })
    expect(await ask()).toBe(1)
    expect(await messageOf(sessions.find(session, ''))).toContain('sign in again')
    expect(await messageOf(sessions.signIn(unused, ''))).toContain('revoked')
    expect(await sessions.signIn(link(), '')).toBeString()
  } finally {
    await port.stop()
  }
})
