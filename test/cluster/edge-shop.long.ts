/** A public full peer, and a shop of two edge nodes that start without images. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { edgeTaint, silentEdgesAnnotation } from '../../api/object/edge-node.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(400_000)
const oldRelease = await releaseExecutable()
const address = '192.168.2.240'
let lab: Lab
let router: Host
let hub: Server
let left: Server
let right: Server

/** The name of the pod that responds at the pool address. */
const served = async () => (await router.run(['curl', '-sm1', '--noproxy', '*', `${address}:8080`])).stdout.trim()
const verdicts = () => hub.ask('failover', 'status')

beforeAll(async () => {
  lab = await Lab.forTest('edgeshop')
  hub = await lab.publicServer('hub', 1, { images: ['busybox'] })
  ;({ server: left, router } = await lab.siteServer('left', 2, 'plain', { images: [] }))
  right = await lab.networkServer('right', router, 2, 3, { images: [] })
  await hub.foundWith(oldRelease)
  await hub.up()
  for (const edge of [left, right]) await edge.start(['--site', 'shop', '--join', await hub.token('--edge')])
  for (const edge of [left, right]) await edge.ready()
})

afterAll(() => lab?.close())

test("a pod gets the peer's imported image, and responds at a pool address", async () => {
  const { spec } = scriptPod('till', 'hostname >/tmp/index.html; exec httpd -f -p 8080 -h /tmp', {
    mounts: [],
    nodeSelector: { 'skein.local/site': 'shop' },
    tolerations: [edgeTaint],
  })
  const [metadata, labels] = [{ name: 'till' }, { app: 'till' }]
  const stdin = manifest(
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type: 'LoadBalancer', loadBalancerIP: address, selector: labels, ports: [{ port: 8080 }] },
    },
  )
  await hub.ask('pool', 'add', 'shop', `${address}-192.168.2.250`)
  await hub.kubectl(['cordon', 'right'])
  await hub.kubectl(['create', '--validate=false', '-f', '-'], { stdin })
  await until('the till responds', async () => (await served()) !== '', 90_000).catch(async (error) => {
    throw new Error(await hub.kubectl(['describe', 'pods,services']), { cause: error })
  })
  await hub.kubectl(['uncordon', 'right'])
  expect(await hub.ask('images', 'list', '--node', 'right')).not.toContain('busybox')
})

test('its pod is replaced next door after a power cut', async () => {
  await left.host.output(['ip', 'link', 'set', 'eth0', 'down'])
  await left.powerOff()
  await hub.kubectl(['wait', 'node/left', '--for=condition=Ready=Unknown', '--timeout=90s'], { timeoutMs: 100_000 })
  await until('the till responds again', async () => (await served()) !== '', 60_000)
  expect(await verdicts()).toMatch(/left +dead .* right/)
})

test('a false report is refuted, also by an edge node of the last release', async () => {
  const pod = await served()
  await right.end('SIGTERM')
  await right.install(oldRelease)
  await right.start()
  await right.ready()
  await until('it has its uplink', async () => (await right.status())?.edge?.hasQuorum === true)
  await hub.kubectl(['annotate', 'node', 'left', `${silentEdgesAnnotation}=right,hub`])
  await until('the peer has probed it', async () => (await hub.logTail()).includes('although it was reported'))
  expect(await verdicts()).not.toMatch(/^(right|hub) /m)
  expect(await hub.kubectl(['exec', pod, '--', 'hostname'])).toContain(pod)
})
