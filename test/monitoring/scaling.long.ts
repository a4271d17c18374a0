import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { ChatClient } from '../lab/chat.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { Host } from '../lab/host.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'

let cluster: ClusterOfThree
let load: Bun.Subprocess | undefined
const clients: ChatClient[] = []

afterAll(async () => {
  load?.kill()
  await Promise.all(clients.map((client) => client.end()))
  await cluster?.close()
}, 600_000)

/** The sample application with an autoscaler. As any server of long connections, a replica that has to go serves on. */
async function scaledChat(): Promise<string> {
  const text = await Bun.file(join(import.meta.dir, '../fixtures/chat/chat.yaml')).text()
  const [service, peers, deployment] = JSON.parse(JSON.stringify(Bun.YAML.parse(text)))
  deployment.spec.replicas = 1
  const { spec } = deployment.spec.template
  Object.assign(spec, { terminationGracePeriodSeconds: 900, tolerations: [] })
  Object.assign(spec.containers[0], {
    lifecycle: { preStop: { sleep: { seconds: 900 } } },
    livenessProbe: undefined,
    startupProbe: undefined,
    readinessProbe: { tcpSocket: { port: 'http' }, periodSeconds: 3, timeoutSeconds: 10 },
    resources: { requests: { cpu: '500m' } },
  })
  const autoscaler = {
    maxReplicas: 3,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'chat' },
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'AverageValue', averageValue: '20m' } } }],
    behavior: { scaleDown: { stabilizationWindowSeconds: 30 } },
  }
  const scaler = { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata: { name: 'chat' } }
  return manifest(service, peers, deployment, { ...scaler, spec: autoscaler })
}

/** Each hears something new of each. */
async function allHearAll(): Promise<void> {
  for (const client of clients) {
    const before = new Set(client.lines)
    for (const { name } of clients) await client.heard((line) => !before.has(line) && line.includes(`${name} says`))
  }
}

test('the chat grows over three nodes under load and shrinks at rest, and nobody is cut off', async () => {
  cluster = await ClusterOfThree.open('scaling', { images: ['chat'] })
  const [first] = cluster.servers as [Server]
  const wait = (object: string, condition: string) =>
    first.kubectl(['wait', object, `--for=${condition}`, '--timeout=600s'], { timeoutMs: 620_000 })
  const read = (object: string, path: string) => first.kubectl(['get', object, '-o', `jsonpath={${path}}`])
  await first.kubectl(['create', '-f', '-'], { stdin: await scaledChat() })
  await wait('hpa/chat', 'condition=ScalingActive')
  const address = await read('service/chat', '.spec.clusterIP')
  clients.push(new ChatClient(first.host, `ws://${address}`, 'early'))
  await allHearAll()
  expect(await read('deployment/chat', '.spec.replicas')).toBe('1')

  const loadedMs = Date.now()
  const curl = ['curl', '--no-progress-meter', '--parallel', '--parallel-immediate', '--parallel-max', '3']
  load = Bun.spawn(first.host.command([...curl, `http://${address}/healthz#[1-2000000]`]), { stdout: 'ignore' })
  await wait('hpa/chat', 'jsonpath={.status.lastScaleTime}')
  console.log(`scaled up ${Math.round((Date.now() - loadedMs) / 1000)} s after the load began`)
  await wait('deployment/chat', 'jsonpath={.status.readyReplicas}=3')
  expect((await read('pods', '.items[*].spec.nodeName')).split(' ').sort()).toEqual(['s1', 's2', 's3'])
  // From outside of each server, which keeps its clients: two of them are with replicas that will go.
  const { host } = await (await cluster.lab.segment()).publicHost('visitor', 20)
  clients.push(new ChatClient(host, 'ws://51.10.0.1:30080', 'visitor'))
  for (const site of [2, 3]) {
    const router = Host.find(`${cluster.servers[site - 1]!.host.name}-nat`)!
    clients.push(new ChatClient(router, `ws://192.168.${site}.2:30080`, `site-${site}`))
  }
  await allHearAll()
  expect(new Set(clients.map(({ lines }) => lines.find((line) => line.startsWith('welcome')))).size).toBe(3)

  load.kill()
  const restMs = Date.now()
  await wait('deployment/chat', 'jsonpath={.status.replicas}=1')
  console.log(`scaled down ${Math.round((Date.now() - restMs) / 1000)} s after it ended`)
  await allHearAll()
  expect(clients.map(({ closes }) => closes)).toEqual([0, 0, 0, 0])
}, 3600_000)
