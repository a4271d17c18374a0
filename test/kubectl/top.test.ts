import { afterAll, beforeAll, expect, test } from 'bun:test'
import { apiservices, clusterrolebindings, clusterroles, nodes, pods } from '../../api/schema/generated/resources.ts'
import { podmetrics } from '../../api/schema/metrics-resources.ts'
import type { UsageReport } from '../../api/server/pod/pod-streams.ts'
import { until } from '../lab/until.ts'
import { noPodStreams, startTestServer, type TestServer } from './test-server.ts'

// Nodes tell what each test says; one of them is of an older release, which has no such page.
let t: TestServer
const reports = new Map<string, UsageReport>()
let asked: string[] = []
let silent = ''
const endMs = Date.parse('2026-01-02T03:04:05Z')
const window = { endMs, windowMs: 10_012 }

beforeAll(async () => {
  const nodePage = async (name: string) => {
    asked.push(name)
    if (name === silent) return new ReadableStream<Uint8Array>()
    const report = reports.get(name)
    return new Blob([report ? JSON.stringify(report) : '# HELP node_cpu_usage_seconds_total\n']).stream()
  }
  t = await startTestServer({ podStreams: { ...noPodStreams, nodePage } })
  const { client } = t
  for (const name of ['one', 'two', 'older']) {
    const capacity = { cpu: '2', memory: '4Gi' }
    const node = { metadata: { name, labels: { site: name } }, status: { capacity, allocatable: capacity } }
    await client.resource(nodes).create(node)
  }
  const make = async (name: string, nodeName: string, phase = 'Running') => {
    const metadata = { name, namespace: name === 'dns' ? 'kube-system' : 'default', labels: { app: name } }
    const made = await client
      .resource(pods)
      .create({ metadata, spec: { nodeName, containers: [{ name: 'main', image: 'i' }] } })
    await client.resource(pods).updateStatus({ ...made, status: { phase } })
    return made.metadata!.uid!
  }
  const of = (uid: string, ...containers: [name: string, millis: number, mebibytes: number][]) => ({
    uid,
    ...window,
    containers: containers.map(([name, millis, mebibytes]) => {
      return { name, nanoCores: millis * 1e6, memoryBytes: mebibytes * 2 ** 20 }
    }),
  })
  const node = { ...window, nanoCores: 1_234_567_891, memoryBytes: 2 ** 31 + 4096 }
  const [web, done, dns] = [await make('web', 'one'), await make('done', 'one', 'Succeeded'), await make('dns', 'two')]
  await make('quiet', 'older')
  const ended = of(done, ['main', 1, 1])
  reports.set('one', { nextMs: 50_000, node, pods: [of(web, ['main', 250, 64], ['side', 5, 8]), ended] })
  reports.set('two', { nextMs: 0, node: { ...node, nanoCores: 5e7 }, pods: [of(dns, ['main', 700, 16])] })
})

afterAll(() => t.stop())

const lines = async (...args: string[]) => {
  const { stdout, stderr, code } = await t.kubectl('top', ...args)
  expect({ stderr, code }).toEqual({ stderr: '', code: 0 })
  return stdout
    .trim()
    .split('\n')
    .map((line) => line.trim().replaceAll(/ +/g, ' '))
}

test('kubectl top nodes: those that measure, and of the others that nothing is known', async () => {
  expect(await lines('nodes')).toEqual([
    'NAME CPU(cores) CPU(%) MEMORY(bytes) MEMORY(%)',
    'one 1235m 61% 2048Mi 50%',
    'two 50m 2% 2048Mi 50%',
    'older <unknown> <unknown> <unknown> <unknown>',
  ])
  expect(await lines('node', 'two', '--no-headers', '--use-protocol-buffers')).toEqual(['two 50m 2% 2048Mi 50%'])
  expect(await lines('node', '-l', 'site=one', '--no-headers', '--show-capacity')).toEqual(['one 1235m 61% 2048Mi 50%'])
  expect((await lines('nodes', '--sort-by=memory', '--no-headers')).length).toBe(3)
})

test('kubectl top pods with its flags', async () => {
  expect(await lines('pods')).toEqual(['NAME CPU(cores) MEMORY(bytes)', 'web 255m 72Mi'])
  expect(await lines('pods', '-A', '--sort-by=cpu', '--sum')).toEqual([
    'NAMESPACE NAME CPU(cores) MEMORY(bytes)',
    'kube-system dns 700m 16Mi',
    'default web 255m 72Mi',
    '________ ________',
    '955m 88Mi',
  ])
  expect(await lines('pods', '-A', '--sort-by=memory', '--no-headers', '--use-protocol-buffers')).toEqual([
    'default web 255m 72Mi',
    'kube-system dns 700m 16Mi',
  ])
  expect(await lines('pod', 'web', '--containers', '--no-headers')).toEqual(['web main 250m 64Mi', 'web side 5m 8Mi'])
  expect(await lines('pods', '-A', '-l', 'app=dns', '--no-headers')).toEqual(['kube-system dns 700m 16Mi'])
  const named = ['--field-selector', 'metadata.name=web', '--no-headers']
  expect(await lines('pods', '-A', ...named)).toEqual(['default web 255m 72Mi'])
})

test('objects and Tables are as metrics-server gives them', async () => {
  const path = '/apis/metrics.k8s.io/v1beta1'
  const one = (await (await t.fetch(`${path}/namespaces/default/pods/web`)).json()) as object
  expect(one).toEqual({
    kind: 'PodMetrics',
    apiVersion: 'metrics.k8s.io/v1beta1',
    metadata: { name: 'web', namespace: 'default', creationTimestamp: expect.any(String), labels: { app: 'web' } },
    timestamp: '2026-01-02T03:04:05Z',
    window: '10.012s',
    containers: [
      { name: 'main', usage: { cpu: '250m', memory: '64Mi' } },
      { name: 'side', usage: { cpu: '5m', memory: '8Mi' } },
    ],
  })
  const node = (await (await t.fetch(`${path}/nodes/one`)).json()) as object
  expect(node).toMatchObject({ kind: 'NodeMetrics', usage: { cpu: '1234567891n', memory: '2097156Ki' } })
  const table = (await t.kubectl('get', 'pods.metrics.k8s.io', '-A')).stdout.replaceAll(/ +/g, ' ')
  expect(table).toContain('NAMESPACE NAME CPU MEMORY WINDOW\n')
  expect(table).toContain('default web 255m 72Mi 10.012s\n')
  const missing = await t.fetch(`${path}/namespaces/default/pods/quiet`)
  expect(missing.status).toBe(404)
  expect(await missing.json()).toMatchObject({
    message: 'podmetrics.metrics.k8s.io "default/quiet" not found',
  })
  expect((await t.fetch(`${path}/pods`, { method: 'POST', body: '{}' })).status).toBe(405)
  expect((await t.fetch(`${path}/pods?labelSelector=a==b==c`)).status).toBe(400)
  expect((await t.client.resource(podmetrics, 'default').list({ labelSelector: 'app=web' })).items).toHaveLength(1)
})

test('a node is asked again only once it has measured again', async () => {
  // The time of one may be over just between the two.
  await until('only those that have measured are asked', async () => {
    await lines('nodes')
    asked = []
    await lines('nodes')
    return asked.sort().join() === 'older,two'
  })
})

test('a node that says nothing keeps its last figures for a while, and holds nobody up', async () => {
  silent = 'two'
  expect(await lines('node', 'two', '--no-headers')).toEqual(['two 50m 2% 2048Mi 50%'])
  expect(await lines('pods', '-A', '--no-headers')).toHaveLength(2)
  silent = ''
})

test('who may view the cluster may see what it uses', async () => {
  const rules = (await t.client.resource(clusterroles).get('system:aggregated-metrics-reader')).rules!
  await t.client.resource(clusterroles).create({ metadata: { name: 'reads' }, rules })
  const kubeconfig = await t.kubeconfig('reader', [])
  const look = () => t.kubectlWith({ kubeconfig }, 'top', 'pods', '-A', '--no-headers')
  expect((await look()).stderr).toContain('pods.metrics.k8s.io is forbidden')
  await t.client.resource(clusterrolebindings).create({
    metadata: { name: 'reads' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'reads' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'reader' }],
  })
  expect((await look()).stdout).toContain('web')
})

test("metrics-server's APIService goes first while it is there", async () => {
  const name = 'v1beta1.metrics.k8s.io'
  const service = { name: 'metrics-server', namespace: 'kube-system', port: 443 }
  const spec = { group: 'metrics.k8s.io', version: 'v1beta1', groupPriorityMinimum: 100, versionPriority: 100, service }
  await t.client.resource(apiservices).create({ metadata: { name }, spec: { ...spec, insecureSkipTLSVerify: true } })
  // It has no pod here.
  expect((await t.fetch('/apis/metrics.k8s.io/v1beta1/nodes')).status).toBe(503)
  await t.client.resource(apiservices).delete(name)
  expect((await t.fetch('/apis/metrics.k8s.io/v1beta1/nodes')).status).toBe(200)
})
