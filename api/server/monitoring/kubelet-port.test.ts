import { afterAll, beforeAll, expect, test } from 'bun:test'
import { issueCertificate } from '../../../mesh/identity/certificate.ts'
import { noPodStreams, startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import type { KubeletPort } from './kubelet-port.ts'

const dayMs = 86_400_000
let t: TestServer
let kubelet: KubeletPort

beforeAll(async () => {
  const tokens = new Map([
    ['watcher', { name: 'watcher', groups: ['system:monitoring'] }],
    ['tenant', { name: 'tenant', groups: [] }],
  ])
  const nodePage = async (node: string, path: string) => new Blob([`${path} of ${node}`]).stream()
  t = await startTestServer({ tokens, podStreams: { ...noPodStreams, nodePage } })
  kubelet = t.server.monitoring.openKubeletPort({ host: '127.0.0.1', port: 0, nodeName: 'n' })
}, 60_000)

afterAll(async () => {
  await kubelet.stop()
  await t.stop()
})

async function ask(path: string, who: string | object = {}, method = 'GET'): Promise<string> {
  const headers = new Headers(typeof who === 'string' ? { authorization: `Bearer ${who}` } : {})
  const tls = { ca: t.authority.certificatePem, ...(typeof who === 'object' && who) }
  const response = await fetch(`https://127.0.0.1:${kubelet.port}${path}`, { method, headers, tls, keepalive: false })
  return `${response.status} ${await response.text()}`
}

test('each page is for those who have its right on the node', async () => {
  expect(await ask('/metrics')).toStartWith('401')
  expect(await ask('/metrics', 'unknown')).toStartWith('401')
  expect(await ask('/metrics', 'tenant')).toStartWith('403 Forbidden (user=tenant, verb=get, resource=nodes')
  expect(await ask('/metrics/cadvisor', 'watcher')).toBe('200 metrics/cadvisor of n')
  for (const path of ['/stats/summary', '/pods', '/logs/']) expect(await ask(path, 'watcher')).toStartWith('403')
  expect(await ask('/metrics/..%2fstats/summary', 'watcher')).toStartWith('404')
  expect(await ask('/stats/summary', t.adminTls)).toBe('200 stats/summary of n')
  expect(await ask('/pods', t.adminTls)).toContain('"PodList"')
})

test('nothing else is served, to whomever', async () => {
  for (const path of ['/skein/usage', '/logs/', '/constructor']) expect(await ask(path, t.adminTls)).toStartWith('404')
  expect(await ask('/run/default/web/main', t.adminTls, 'POST')).toStartWith('405')
})

test('the API tells its objectives by the methods of HTTP, its health, and how long certificates last', async () => {
  const body = JSON.stringify({ metadata: { name: 'counted' } })
  const headers = { 'content-type': 'application/json' }
  await t.fetch('/api/v1/namespaces/default/configmaps', { method: 'POST', body, headers })
  const text = await (await t.fetch('/metrics')).text()
  const labels = 'group="",version="v1",resource="configmaps",subresource="",scope="namespace"'
  expect(text).toContain(`apiserver_request_sli_duration_seconds_bucket{verb="POST",${labels},le="30"} 1\n`)
  expect(text).toContain(`apiserver_request_total{verb="CREATE",${labels},code="201"} 1\n`)
  expect(text).toContain('certificate_expiration_seconds_bucket{le="43200"} 0\n')
  expect(text).toContain('certificate_expiration_seconds_bucket{le="172800"} 2\n')
  expect(await (await t.fetch('/metrics/slis')).text()).toContain('healthcheck{name="ping",type="readyz"} 1')
})

test("the API's renewed certificate is served here too", async () => {
  const wish = { commonName: 'skein', dnsNames: ['renewed'], nowMs: Date.now(), lifetimeMs: dayMs / 2 }
  t.server.serve(await issueCertificate(t.authority, { ...wish, uses: ['server'] }))
  expect(await ask('/healthz', { ...t.adminTls, serverName: 'renewed' })).toBe('200 ok')
  expect(t.server.monitoring.certificateEndMs).toBeLessThan(Date.now() + 0.6 * dayMs)
})
