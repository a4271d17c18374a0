/** The features that depend on what an edge node may read and write. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { edgeTaint, ingressNamespacesAnnotation } from '../../api/object/edge-node.ts'
import { createCa, issueCertificate } from '../../mesh/identity/certificate.ts'
import { runWebPods, secretOf, untilReached } from '../lab/edge/workload.ts'
import { Lab } from '../lab/lab.ts'
import { claimed, folderClaim, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

let lab: Lab
let hub: Server
let till: Server
let address: string

const apply = (...objects: object[]) => hub.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })
const field = (object: string, path: string) => hub.kubectl(['get', object, '-o', `jsonpath={${path}}`])
const curl = async (...args: string[]) =>
  (await hub.host.run(['curl', '-sk', '--noproxy', '*', '-m', '3', ...args])).stdout

beforeAll(async () => {
  lab = await Lab.forTest('edge-workloads')
  hub = await lab.publicServer('hub', 1, { images: ['busybox'] })
  till = await lab.publicServer('till', 2, { images: ['busybox'] })
  await hub.up()
  await till.start(['--join', await hub.token('--edge')])
  await till.ready()
  await runWebPods(hub, 'hub', 'till')
  address = await field('node/till', '.status.addresses[?(@.type=="ExternalIP")].address')
})
afterAll(() => lab.close())

test('it provisions, mounts and reclaims a local-path volume', async () => {
  const pod = scriptPod('writer', 'echo kept >/data/file; exec sleep 1000', {
    nodeSelector: { 'kubernetes.io/hostname': 'till' },
    tolerations: [edgeTaint],
    terminationGracePeriodSeconds: 1,
    volumes: [claimed('data')],
    mounts: [{ name: 'data', mountPath: '/data' }],
    written: '/data/file',
  })
  await apply(folderClaim('data'), pod)
  await hub.kubectl(['wait', '--for=condition=Ready', '--timeout=100s', 'pod/writer'])
  const path = await field('pv', '.items[0].spec.local.path')
  expect(await Bun.file(`${path}/file`).text()).toBe('kept\n')
  await hub.kubectl(['delete', 'pod/writer', 'pvc/data'])
  await untilEqual('the volume is deleted', () => field('pv', '.items'), '[]')
  expect(existsSync(path)).toBe(false)
})

test('it serves a LoadBalancer at its address, which the status does not list', async () => {
  await hub.kubectl(['expose', 'pod/till', '--name=balanced', '--type=LoadBalancer', '--port=8080'])
  await untilEqual('it responds', () => curl(`http://${address}:8080`), secretOf('till'))
  expect(await field('service/balanced', '.status.loadBalancer')).not.toContain(address)
})

test('it serves an Ingress with TLS while its namespace is listed', async () => {
  const [nowMs, lifetimeMs, host] = [Date.now(), 3600_000, 'shop.example']
  const authority = await createCa('shop-ca', nowMs, lifetimeMs)
  const issued = await issueCertificate(authority, {
    commonName: host,
    dnsNames: [host],
    uses: ['server'],
    nowMs,
    lifetimeMs,
  })
  const stringData = { 'tls.crt': issued.certificatePem, 'tls.key': issued.keyPem }
  await apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'tls' }, type: 'kubernetes.io/tls', stringData })
  await hub.kubectl(['create', 'ingress', 'shop', `--rule=${host}/*=till:80,tls=tls`])
  await hub.kubectl(['annotate', 'node/till', `${ingressNamespacesAnnotation}=default`])
  const request = (...more: string[]) => curl('--resolve', `${host}:443:${address}`, `https://${host}`, ...more)
  await untilEqual('it responds', request, secretOf('till'))
  expect(await request('-w', '%{certs}')).toContain('shop-ca')
  await hub.kubectl(['annotate', 'node/till', `${ingressNamespacesAnnotation}-`])
  await until('it no longer responds', async () => (await request()) !== secretOf('till'))
})

test("it enforces a NetworkPolicy that selects another node's pod", async () => {
  await untilReached(hub, 'hub', 'till')
  const ingress = [{ from: [{ podSelector: { matchLabels: { allowed: 'yes' } } }] }]
  const spec = { podSelector: { matchLabels: { app: 'till' } }, ingress }
  await apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'till' }, spec })
  const request = () =>
    hub.kubectl(['exec', 'hub', '--', 'sh', '-c', 'timeout 5 wget -qO- http://till || printf blocked'])
  await untilEqual('it is blocked', request, 'blocked')
  await hub.kubectl(['label', 'pod/hub', 'allowed=yes'])
  await untilReached(hub, 'hub', 'till')
})

test('none of its requests was refused', async () => {
  expect(await hub.kubectl(['get', '--raw', '/metrics'])).not.toContain('code="403"')
})
