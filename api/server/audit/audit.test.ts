import { afterAll, beforeAll, expect, test } from 'bun:test'
import { hostPodStreams } from '../../../test/kubectl/host-pod-streams.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { until } from '../../../test/lab/until.ts'
import { objectKey } from '../../resource/cache/key.ts'
import { configmaps, pods } from '../../schema/generated/resources.ts'
import type { AuditEvent } from './event.ts'

// By the default policy: who goes into pods is told when it begins, and when it is over.

const events: AuditEvent[] = []
let t: TestServer

beforeAll(async () => {
  const write = async (line: string) => {
    events.push(JSON.parse(line))
    return true
  }
  t = await startTestServer({ podStreams: hostPodStreams, audit: { write } })
  const spec = { nodeName: 'n', containers: [{ name: 'main', image: 'i' }] }
  const inDefault = t.client.resource(pods, 'default')
  const pod = await inDefault.create({ metadata: { name: 'p' }, spec })
  await inDefault.updateStatus({ ...pod, status: { phase: 'Running' } })
})
afterAll(() => t.stop())

test.each([
  ['WebSocket', 'get', 'true'],
  ['SPDY', 'create', 'false'],
])('a command over %s', async (_, verb, usesWebSockets) => {
  events.length = 0
  const env = { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: usesWebSockets }
  const { stdout, stderr } = await t.kubectlWith({ env }, 'exec', 'p', '--', 'echo', 'hello')
  expect([stdout, stderr]).toEqual(['hello\n', ''])
  await until('its end is told', async () => events.length === 2)
  const common = {
    verb,
    user: { username: 'admin' },
    sourceIPs: ['127.0.0.1'],
    responseStatus: { code: 101 },
    objectRef: { resource: 'pods', subresource: 'exec', namespace: 'default', name: 'p' },
    requestURI: expect.stringContaining('/api/v1/namespaces/default/pods/p/exec?command=echo&command=hello'),
  }
  expect(events).toMatchObject([
    { stage: 'ResponseStarted', ...common },
    { stage: 'ResponseComplete', ...common },
  ])
})

test('a policy that makes no sense, stored by an earlier release, leaves the default in force and is said', async () => {
  const key = objectKey(configmaps, 'kube-system', 'audit-policy')
  const metadata = { name: 'audit-policy', namespace: 'kube-system', uid: 'old' }
  const map = { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: { 'policy.yaml': 'rules: none' } }
  const commit = async (value: Uint8Array | null) => {
    const { revision } = await t.store.commit({
      id: { origin: 'older', counter: value ? 1 : 2 },
      class: 'durable',
      preconditions: [],
      author: { user: 'older', peer: 'older' },
      changes: [{ key, value }],
    })
    await t.api.registry.cache.waitFor(revision)
  }
  await commit(Buffer.from(JSON.stringify(map)))
  expect(t.server.auditPolicyProblem()).toContain('kube-system/audit-policy is no audit policy')
  events.length = 0
  await t.fetch('/api/v1/namespaces/default/pods/nobody', { method: 'DELETE' })
  expect(events).toHaveLength(1)
  await commit(null)
  expect(t.server.auditPolicyProblem()).toBeUndefined()
})

test('one that is refused is told once', async () => {
  events.length = 0
  await t.kubectl('exec', 'nobody', '--', 'true')
  await t.fetch('/api/v1/namespaces/default/pods/nobody/exec?command=true&stdout=1', { method: 'POST' })
  expect(events).toMatchObject([{ stage: 'ResponseComplete', responseStatus: { code: 404, reason: 'NotFound' } }])
})
