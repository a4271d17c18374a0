import { afterAll, beforeAll, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'

let lab: Lab
let server: Server

beforeAll(async () => {
  lab = await Lab.forTest('autoscaling')
  server = await lab.publicServer('s1', 1, { images: ['busybox'] })
  await server.up()
}, 300_000)

afterAll(async () => {
  await lab?.close()
}, 300_000)

/** It computes until somebody writes `rest` to its folder. */
const script = 'while [ ! -e /tmp/rest ]; do :; done; while :; do sleep 1; done'

test('a Deployment under load grows by what its node measures, and shrinks at rest', async () => {
  const kubectl = (...args: string[]) => server.kubectl(args)
  const labels = { app: 'busy' }
  const container = {
    name: 'main',
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', script],
    resources: { requests: { cpu: '20m' }, limits: { cpu: '100m' } },
  }
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers: [container] } }
  const metadata = { name: 'busy' }
  const target = { type: 'Utilization', averageUtilization: 50 }
  const deployment = { replicas: 1, selector: { matchLabels: labels }, template }
  const autoscaler = {
    maxReplicas: 2,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'busy' },
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
    behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
  }
  const all = manifest(
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: deployment },
    { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata, spec: autoscaler },
  )
  await server.kubectl(['create', '-f', '-'], { stdin: all })
  await kubectl('wait', '--for=jsonpath={.status.readyReplicas}=2', 'deployment/busy', '--timeout=300s')
  expect(await kubectl('get', 'hpa', 'busy')).toMatch(/cpu: \d+%\/50%/)
  const pods = (await kubectl('get', 'pods', '-o', 'name')).trim().split('\n')
  for (const pod of pods) await kubectl('exec', pod, '--', 'touch', '/tmp/rest')
  await kubectl('wait', '--for=jsonpath={.spec.replicas}=1', 'deployment/busy', '--timeout=300s')
}, 900_000)

test("the account that `skein monitoring` prints reads the node's pages at the kubelet's port", async () => {
  await server.kubectl(['create', '-f', '-'], { stdin: await server.ask('monitoring', '-n', 'default') })
  const token = (await server.kubectl(['create', 'token', 'skein-monitoring'])).trim()
  const place = 'jsonpath={..addresses[?(@.type=="InternalIP")].address}:{..kubeletEndpoint.Port}'
  const address = await server.kubectl(['get', 'nodes', '-o', place])
  for (const [path, line] of Object.entries({
    '': /^kubelet_runtime_operations_total{operation_type="run_podsandbox"} [1-9]/m,
    cadvisor: /^container_cpu_cfs_periods_total{container="main",.*pod="busy-.*} [1-9]/m,
    apiserver: /^skein_raft_voters_answering 1$/m,
    scheduler: /^scheduler_schedule_attempts_total{.*result="scheduled"} [1-9]/m,
    'controller-manager': /^workqueue_adds_total{name="deployment"} [1-9]/m,
    proxy: /^kubeproxy_sync_proxy_rules_duration_seconds_count.* [1-9]/m,
  })) {
    const url = `https://${address}/metrics/${path}`
    expect(await server.host.output(['curl', '-sSk', '--compressed', '--oauth2-bearer', token, url])).toMatch(line)
  }
}, 300_000)
