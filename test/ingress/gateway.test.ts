/** A Gateway, an HTTPRoute and an IngressRoute on one node, from curl to nginx pods. Gateway API's own tests are in gateway-conformance.long.ts. */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import type { ClusterHealth } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { messageOf } from '../lab/failure.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

const nodeAddress = '51.10.0.1'
const apiVersion = 'gateway.networking.k8s.io/v1'
let lab: Lab
let server: Server
let client: Host

const gateway = {
  apiVersion,
  kind: 'Gateway',
  metadata: { name: 'web' },
  spec: { gatewayClassName: 'skein', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
}

const route = {
  apiVersion,
  kind: 'HTTPRoute',
  metadata: { name: 'shop' },
  spec: {
    parentRefs: [{ name: 'web' }],
    hostnames: ['shop.example.org'],
    rules: [
      { backendRefs: [{ name: 'web-1', port: 80 }] },
      { matches: [{ headers: [{ name: 'version', value: 'next' }] }], backendRefs: [{ name: 'web-2', port: 80 }] },
    ],
  },
}

/** The body of a successful response; else the status, which is 000 without a response. */
async function get(host: string, ...flags: string[]): Promise<string> {
  const curl = ['curl', '-s', '--noproxy', '*', '--max-time', '20', '--write-out', '%{http_code}']
  const { stdout } = await client.run([...curl, '-H', `host: ${host}`, ...flags, `http://${nodeAddress}/`])
  return stdout.endsWith('200') ? stdout.slice(0, -3).trim() : stdout.slice(-3)
}

const field = (object: string, path: string) => server.kubectl(['get', object, '-o', `jsonpath={${path}}`])

beforeAll(async () => {
  lab = await Lab.forTest('gw')
  server = await lab.publicServer('s1', 1, { images: ['nginx'], flags: ['--dht', 'none'] })
  client = (await (await lab.segment()).publicHost('client', 20)).host
  await server.up()
  await server.kubectl(['apply', '-f', '-'], { stdin: await server.ask('ingress', 'crds') })
  await server.kubectl(['wait', '--for=condition=Established', 'crd', '--all', '--timeout=150s'])
  for (const version of [1, 2]) {
    await server.kubectl(['run', `web-${version}`, `--image=skein.local/nginx:${version}`, '--port=80', '--expose'])
  }
  await server.kubectl(['apply', '-f', '-'], { stdin: manifest(gateway, route) })
})

afterAll(() => lab?.close())

test('requests are routed by host name and header', async () => {
  await untilEqual('the default rule', () => get('shop.example.org'), 'nginx 1')
  await untilEqual('the rule with a header', () => get('shop.example.org', '-H', 'version: next'), 'nginx 2')
  expect(await get('other.example.org')).toBe('404')
})

test("the node's metrics count the route's requests, whichever rule takes them", async () => {
  const series = 'skein_ingress_requests_total{kind="HTTPRoute",namespace="default",name="shop",code="2xx"} '
  const count = async () => {
    const lines = (await server.kubectl(['get', '--raw', '/metrics'])).split('\n')
    return Number(lines.find((line) => line.startsWith(series))?.slice(series.length))
  }
  const before = await count()
  await get('shop.example.org')
  await get('shop.example.org', '-H', 'version: next')
  await until('both requests are counted', async () => (await count()) >= before + 2)
})

test('the Gateway and the route report their status', async () => {
  await server.kubectl(['wait', '--for=condition=Programmed', 'gateway/web', '--timeout=150s'])
  await untilEqual("the Gateway's address", () => field('gateway/web', '.status.addresses[*].value'), nodeAddress)
  const accepted = '.status.parents[0].conditions[?(@.type=="Accepted")].status'
  await untilEqual('the route is accepted', () => field('httproute/shop', accepted), 'True')
  const served = `shop.example.org (${nodeAddress}) serves on s1`
  await until('its host is observed', async () => (await server.ask('why', 'gateway/web')).includes(served))
})

test('a deleted route is no longer served', async () => {
  await server.kubectl(['delete', 'httproute/shop'])
  await untilEqual('the route is gone', () => get('shop.example.org'), '404')
})

test("Traefik's manifests apply with warnings, and are served with a certificate from the resolver", async () => {
  await server.kubectl(['create', '-f', '-'], { stdin: await server.ask('ingress', 'traefik-crds') })
  await server.kubectl([
    'wait',
    '--for=condition=Established',
    'crd/ingressroutes.traefik.io',
    'crd/middlewares.traefik.io',
    '--timeout=150s',
  ])
  const apply = (kind: string, spec: object) =>
    server.kubectl(['apply', '--warnings-as-errors', '-f', '-'], {
      stdin: manifest({ apiVersion: 'traefik.io/v1alpha1', kind, metadata: { name: 'blog' }, spec }),
    })
  const routes = [
    { match: 'Host(`blog.internal`)', middlewares: [{ name: 'blog' }], services: [{ name: 'web-1', port: 80 }] },
  ]
  expect(await messageOf(apply('IngressRoute', { routes }))).toContain('the Middleware "blog" does not exist')
  await untilEqual('the route is closed', () => get('blog.internal'), '503')
  await apply('Middleware', { replacePath: { path: '/' } })
  await apply('IngressRoute', { routes, tls: { certResolver: 'letsencrypt' } })
  const curl = ['curl', '-skLv', '--noproxy', '*', '--connect-to', `::${nodeAddress}:`, 'http://blog.internal/any']
  await until('the route is served over HTTPS', async () => {
    const { stdout, stderr } = await client.run(curl)
    return stdout.trim() === 'nginx 1' && stderr.includes('CN=blog.internal')
  })
})

test('a host without a ready pod is an incident, unless it has no pod on purpose', async () => {
  const health = async (): Promise<ClusterHealth> =>
    JSON.parse((await server.skein(['health', '--output', 'json', '--data-dir', server.dataDirectory])).stdout)
  const state = async () => (await health()).addresses?.find(({ host }) => host === 'blog.internal')?.state
  const outages = async () =>
    (await health()).incidents.flatMap(({ details }) => details).filter(({ code }) => code === 'address-down')
  await untilEqual('the host serves', state, 'serving')
  await server.kubectl(['set', 'image', 'pod/web-1', 'web-1=skein.local/missing:1'])
  await until('the outage is an incident', async () => (await outages()).length > 0)
  expect(await outages()).toMatchObject([{ subject: 'default/ingressroute/blog' }])
  expect(await server.ask('why', 'ingressroute/blog')).toContain(`blog.internal (${nodeAddress}) does not serve`)
  await server.kubectl(['delete', 'pod/web-1', '--wait=false'])
  await untilEqual('the host is idle', state, 'idle')
  await untilEqual('the incident has ended', outages, [])
})
