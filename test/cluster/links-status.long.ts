/** Three servers, each behind its own NAT: what `skein status` and `skein network` say of their links, and DNS in pods. */
import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import type { NodeTransport } from '../../agent/network/rpc.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

const meeting = '51.10.0.10:49737'

/** A pod with glibc and one with busybox, a Service, a headless Service and an alias. */
const manifests = `
apiVersion: v1
kind: Pod
metadata: {name: glibc, labels: {app: glibc}}
spec:
  nodeName: s1
  terminationGracePeriodSeconds: 0
  hostname: one
  subdomain: headless
  containers:
  - {name: glibc, image: 'skein.local/python:1', command: [sleep, '86400']}
---
apiVersion: v1
kind: Pod
metadata: {name: busybox, labels: {app: web}}
spec:
  nodeName: s1
  terminationGracePeriodSeconds: 0
  containers:
  - {name: busybox, image: 'skein.local/busybox:1', command: [httpd, -f, -p, '80', -h, /etc]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80}]
---
apiVersion: v1
kind: Service
metadata: {name: headless}
spec:
  clusterIP: None
  selector: {app: glibc}
  ports: [{name: http, port: 80}]
---
apiVersion: v1
kind: Service
metadata: {name: elsewhere}
spec: {type: ExternalName, externalName: web.default.svc.cluster.local}
`

let lab: Lab
let first: Server
const servers: Server[] = []
let router: Host

beforeAll(async () => {
  lab = await Lab.forTest('links-status')
  await lab.rendezvous('meet', 10, 49737)
  const flags = ['--rendezvous', meeting, '--dht', 'none']
  for (const number of [1, 2, 3]) {
    const site = await lab.siteServer(`s${number}`, number, 'plain', {
      flags,
      images: number === 1 ? ['busybox', 'python'] : [],
    })
    servers.push(site.server)
    router = site.router
  }
  first = servers[0]!
  await first.up()
  await first.pack(servers.slice(1))
  // Warnings list the nodes in the order in which they joined.
  for (const server of servers.slice(1)) await server.up()
}, 300_000)

afterAll(() => lab.close(), 120_000)

async function text(server: Server): Promise<string> {
  return (await server.skein(['status', '--data-dir', server.dataDirectory])).stdout
}

/** Once the text of the first server's status has it. */
async function says(words: RegExp): Promise<void> {
  let last = ''
  const has = async () => {
    last = await text(first)
    return words.test(last)
  }
  await until(`${words}`, has, 180_000).catch((error: Error) => {
    throw new Error(`${error.message}\n${last}`)
  })
}

test('the rendezvous that all depend on is named on each', async () => {
  for (const server of servers) {
    await until(
      `${server.name} names ${meeting}`,
      async () => (await text(server)).includes(`! if ${meeting} dies, s1, s2 and s3 cannot find each other again`),
      180_000,
    )
  }
}, 300_000)

test('skein network shows the way of every pair, with round trip and loss', async () => {
  const waysOf = async (server: Server) => {
    const { stdout } = await server.skein(['network', '--output', 'json', '--data-dir', server.dataDirectory])
    return JSON.parse(stdout) as NodeTransport[]
  }
  for (const server of servers) {
    const others = servers.filter((one) => one !== server).map(({ name }) => name)
    await until('every way is measured', async () =>
      (await waysOf(server)).every(({ isWorking, loss, way }) => isWorking && loss !== undefined && way === 'tunnel'),
    )
    const ways = await waysOf(server)
    expect(ways.map(({ node }) => node).sort()).toEqual(others)
    for (const { roundTripMs, loss, via } of ways) {
      expect(roundTripMs).toBeGreaterThan(0)
      expect(loss).toBeLessThanOrEqual(1)
      expect(via).toMatch(/^\d+(\.\d+){3}:\d+$/)
    }
    const { stdout, exitCode } = await server.skein(['network', '--data-dir', server.dataDirectory])
    expect(stdout).toMatch(/^NODE +WAY +STATE +RTT +LOSS +VIA/)
    expect(exitCode).toBe(0)
  }
}, 120_000)

describe('names in pods', () => {
  const inPod = (pod: string, command: string) => first.kubectl(['exec', pod, '--', 'sh', '-c', command])
  let web: string

  beforeAll(async () => {
    await first.kubectl(['apply', '-f', '-'], { stdin: manifests })
    await first.kubectl(['wait', '--for=condition=Ready', 'pod/glibc', 'pod/busybox', '--timeout=60s'])
    web = await first.kubectl(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIP}'])
    // kubectl loses what a very short command prints when it is busy ("Unknown stream id 1", "closed all streams").
    const headless = () => inPod('glibc', 'getent hosts headless || true').catch(() => '')
    await until('the Service has its pod', async () => (await headless()) !== '')
  }, 90_000)

  test('glibc: getent asks for services, pods, aliases and the API by short and long names', async () => {
    for (const name of ['web', 'web.default', 'web.default.svc', 'web.default.svc.cluster.local', 'elsewhere'])
      expect(await inPod('glibc', `getent ahostsv4 ${name}`)).toStartWith(`${web} `)
    const own = await first.kubectl(['get', 'pod', 'glibc', '-o', 'jsonpath={.status.podIP}'])
    expect(await inPod('glibc', 'getent hosts one.headless')).toStartWith(`${own} `)
    expect(await inPod('glibc', 'getent ahostsv4 kubernetes.default')).toMatch(/^10\.43\.0\.1 /)
    expect(await inPod('glibc', `getent hosts ${web}`)).toContain('web.default.svc.cluster.local')
    expect(await inPod('glibc', 'getent hosts nothing.default || echo none')).toBe('none\n')
  }, 60_000)

  // Debian's busybox has no getent.
  test('busybox: nslookup, and wget by name', async () => {
    expect(await inPod('busybox', 'nslookup web.default.svc.cluster.local')).toContain(`Address: ${web}`)
    expect(await inPod('busybox', `nslookup ${web}`)).toContain('web.default.svc.cluster.local')
    expect(await inPod('busybox', 'wget -q -O - http://web/nsswitch.conf')).toContain('hosts: files dns')
    expect(await inPod('busybox', 'nslookup nothing.default.svc.cluster.local || echo none')).toContain('none')
  }, 60_000)

  test('a pod asks another of its node at its address', async () => {
    const address = await first.kubectl(['get', 'pod', 'busybox', '-o', 'jsonpath={.status.podIP}'])
    const script = `import urllib.request as r; print(r.urlopen("http://${address}/nsswitch.conf").read())`
    expect(await inPod('glibc', `python3 -c '${script}'`)).toContain('hosts: files dns')
  }, 60_000)
})

test('each link: way, round trip, since when; losses in the JSON form', async () => {
  await says(/link s3 +connected +udp 51\.10\.0\.3:\d+, [\d.]+ ms, since \d{4}-/)
  const lossy = ['nft', 'insert', 'rule', 'ip', 'router', 'forward', 'meta', 'l4proto', 'udp']
  await router.output([...lossy, 'numgen', 'random', 'mod', '10', '==', '0', 'drop'])
  const lost = async () => (await first.status())?.links?.find(({ node }) => node === 's3')?.lostPackets ?? 0
  await until('packets are lost', async () => (await lost()) > 0, 180_000)
}, 400_000)

test('a server that is gone: the last error, until it is back', async () => {
  const third = servers[2]!
  await third.end('SIGKILL')
  await says(/link s3 +connecting +since [^,]+, \S+/)
  await third.start()
  await says(/link s3 +connected/)
  const links = (await first.status())?.links
  expect(links?.map(({ node, state }) => `${node} ${state}`).sort()).toEqual(['s2 connected', 's3 connected'])
}, 400_000)
