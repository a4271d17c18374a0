import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

async function warningOf(path: string, object: object): Promise<string | null> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(object) }
  const response = await t.fetch(path, init)
  expect(response.status).toBe(201)
  return response.headers.get('warning')
}

test('what is stored and not acted on is said, and nothing is said of what works', async () => {
  const classes = '/apis/storage.k8s.io/v1/storageclasses'
  const storageClass = (name: string, provisioner: string) => ({ metadata: { name }, provisioner })
  expect(await warningOf(classes, storageClass('folders', 'skein/local-path'))).toBeNull()
  expect(await warningOf(classes, storageClass('by-hand', 'kubernetes.io/no-provisioner'))).toBeNull()
  expect(await warningOf(classes, storageClass('far', 'example.com/nfs'))).toContain('the provisioner example.com/nfs')
  const fromK3s = (name: string, more = {}) =>
    warningOf(classes, { ...storageClass(name, 'rancher.io/local-path'), ...more })
  const volumeBindingMode = 'WaitForFirstConsumer'
  expect(await fromK3s('immediate')).toContain(volumeBindingMode)
  expect(await fromK3s('mapped', { volumeBindingMode })).toContain('local-path-config')
  expect(await fromK3s('large', { volumeBindingMode, parameters: { nodePath: '/large' } })).toBeNull()
  const runtimes = '/apis/node.k8s.io/v1/runtimeclasses'
  expect(await warningOf(runtimes, { metadata: { name: 'plain' }, handler: 'runc' })).toBeNull()
  const overhead = { podFixed: { cpu: '1' } }
  expect(await warningOf(runtimes, { metadata: { name: 'heavy' }, handler: 'vm', overhead })).toBeNull()
})

test('fields that are stored and not acted on are said when they come, and only then', async () => {
  const path = '/api/v1/namespaces/default/services'
  const spec = { type: 'LoadBalancer', loadBalancerIP: '192.0.2.1', ports: [{ port: 80 }] }
  expect(await warningOf(path, { metadata: { name: 'web' }, spec })).toContain('spec.loadBalancerIP')
  const headers = { 'content-type': 'application/merge-patch+json' }
  const relabelled = JSON.stringify({ metadata: { labels: { a: 'b' } } })
  const response = await t.fetch(`${path}/web`, { method: 'PATCH', headers, body: relabelled })
  expect(response.headers.get('warning')).toBeNull()
  const hosted = { metadata: { name: 'n' }, status: { addresses: [{ type: 'ExternalIP', address: '192.0.2.1' }] } }
  expect(await warningOf('/api/v1/nodes', hosted)).toBeNull()
  expect(await warningOf(path, { metadata: { name: 'there' }, spec })).toBeNull()
  const classed = { metadata: { name: 'other' }, spec: { ...spec, loadBalancerClass: 'example.com/lb' } }
  expect(await warningOf(path, classed)).toBeNull()
  const stopped = { containers: [{ name: 'c', image: 'i', lifecycle: { stopSignal: 'SIGINT' } }] }
  const ofSignal = await warningOf('/api/v1/namespaces/default/pods', { metadata: { name: 's' }, spec: stopped })
  expect(ofSignal).toContain('spec.containers[0].lifecycle.stopSignal')
})

test('values that do nothing are said, and the others of the same field are not', async () => {
  const quota = { hard: { pods: '1', 'count/widgets.example.com': '1', 'requests.example.com/gpu': '1' } }
  const quotas = '/api/v1/namespaces/default/resourcequotas'
  expect(await warningOf(quotas, { metadata: { name: 'all' }, spec: quota })).toBeNull()
  const misspelt = { hard: { ...quota.hard, 'example.com/gpu': '1' } }
  expect(await warningOf(quotas, { metadata: { name: 'less' }, spec: misspelt })).toContain(
    'spec.hard: nothing counts towards example.com/gpu',
  )
  const limits = ['Pod', 'example.com/Image'].map((type) => ({ type, max: { cpu: '1' } }))
  expect(await warningOf('/api/v1/namespaces/default/limitranges', { metadata: { name: 'a' }, spec: { limits } })).toBe(
    '299 - "spec.limits[1].type: limits of type example.com/Image are not enforced (ignored)"',
  )
  const service = { spec: { ports: [{ port: 80 }] } }
  const hinted = { name: 'near', annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } }
  expect(await warningOf('/api/v1/namespaces/default/services', { metadata: hinted, ...service })).toContain(
    'use spec.trafficDistribution',
  )
  const range = (name: string, cidr: string) => ({ metadata: { name }, spec: { cidrs: [cidr] } })
  const ranges = '/apis/networking.k8s.io/v1/servicecidrs'
  expect(await warningOf(ranges, range('more', '10.60.0.0/16'))).toBeNull()
  expect(await warningOf(ranges, range('other', 'fd00::/112'))).toContain('not from fd00::/112')
  const claim = {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1' } },
    storageClassName: 'folders',
  }
  const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
  expect(await warningOf(claims, { metadata: { name: 'files' }, spec: claim })).toBeNull()
  const block = { ...claim, volumeMode: 'Block' }
  expect(await warningOf(claims, { metadata: { name: 'device' }, spec: block })).toContain('spec.volumeMode')
})

test("an access rule that closes an Ingress is reported at every write, unless the Ingress is another controller's", async () => {
  const path = '/apis/networking.k8s.io/v1/namespaces/default/ingresses'
  const annotations = { 'nginx.ingress.kubernetes.io/server-snippet': 'location /admin { deny all; }' }
  const spec = { ingressClassName: 'skein', defaultBackend: { service: { name: 'web', port: { number: 80 } } } }
  expect(await warningOf(path, { metadata: { name: 'closed', annotations }, spec })).toContain('refused with 503')
  expect(await warningOf(path, { metadata: { name: 'open' }, spec })).toBeNull()
  const headers = { 'content-type': 'application/merge-patch+json' }
  const body = JSON.stringify({ metadata: { annotations } })
  const patched = await t.fetch(`${path}/open`, { method: 'PATCH', headers, body })
  expect(patched.headers.get('warning')).toContain('server-snippet restricts access')
  const nginx = { metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } }
  await warningOf('/apis/networking.k8s.io/v1/ingressclasses', nginx)
  const theirs = { metadata: { name: 'theirs', annotations }, spec: { ...spec, ingressClassName: 'nginx' } }
  expect(await warningOf(path, theirs)).toBeNull()
})
