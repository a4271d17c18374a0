/** Plays scenes of failing pods, vanishing clients and odd headers against Skein's proxy and against Debian's nginx. */
import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { ingressOf, nodeAddress, otherAddress, ProxyLab } from '../../agent/feature/network/ingress/test/proxy-lab.ts'
import { ingresses } from '../../api/schema/generated/resources.ts'
import { output } from '../lab/command.ts'
import { until } from '../lab/until.ts'
import { openClient } from './scenes/clients.ts'
import { failingPods } from './scenes/failing-pods.ts'
import { type NginxRoute, nginxConfiguration } from './scenes/nginx.ts'
import { oddHeaders } from './scenes/odd-headers.ts'
import { http1Pod, http2Pod, type Received } from './scenes/pods.ts'
import { healthyHost, type Scene } from './scenes/scene.ts'
import { vanishingClients } from './scenes/vanishing-clients.ts'

const groups = { 'failing pods': failingPods, 'vanishing clients': vanishingClients, 'odd headers': oddHeaders }
/** In the lab's network, with a neighbour entry but no host. */
const goneAddress = '10.77.0.99'

interface Route extends NginxRoute {
  annotations: Record<string, string>
  received: Received[]
}

let lab: ProxyLab
const resources = new AsyncDisposableStack()
/** Each proxy has its own pods in each scene. */
const routes = new Map<Scene, { skein: Route; nginx: Route }>()

async function startPods(host: string, { pods = ['http1'], route }: Partial<Scene>): Promise<Route> {
  const [endpoints, received]: [string[], Received[]] = [[], []]
  for (const [index, kind] of pods.entries()) {
    if (kind === 'closed' || kind === 'gone') {
      endpoints.push(`${kind === 'gone' ? goneAddress : otherAddress}:${index + 1}`)
      continue
    }
    const server = (kind === 'http1' ? http1Pod : http2Pod)(received)
    await once(server.listen(0, otherAddress), 'listening')
    resources.defer(() => void server.close())
    endpoints.push(`${otherAddress}:${(server.address() as AddressInfo).port}`)
  }
  const isGrpc = pods.includes('http2')
  const annotations = { 'proxy-read-timeout': '3600', ...(isGrpc && { 'backend-protocol': 'GRPC' }) }
  return {
    host,
    endpoints,
    received,
    isGrpc,
    directives: route?.directives ?? '',
    annotations: { ...annotations, ...route?.annotations },
  }
}

async function startNginx(served: Route[]): Promise<void> {
  const [file, log] = [join(lab.directory, 'nginx.conf'), join(lab.directory, 'nginx.log')]
  await lab.certificate('site')
  await Bun.write(file, nginxConfiguration(served, lab.directory))
  const command = ['nsenter', `--net=/run/netns/${lab.other.name}`, 'nginx', '-e', log, '-c', file]
  await output([...command, '-t'])
  resources.use(Bun.spawn(command))
  await until('nginx listens', () => Bun.file(join(lab.directory, 'nginx.pid')).size > 0)
}

beforeAll(async () => {
  if (!Bun.which('nginx')) throw new Error('this needs: apt-get install nginx')
  lab = new ProxyLab()
  resources.defer(() => lab.close())
  await lab.open()
  for (const { name } of [lab.node, lab.other])
    await output(['ip', '-n', name, 'neighbour', 'add', goneAddress, 'lladdr', '02:00:00:00:00:99', 'dev', 'eth0'])
  const leave = lab.other.stay()
  const healthy = await startPods(healthyHost, {})
  for (const [index, scene] of Object.values(groups).flat().entries()) {
    const host = `scene-${index}.test`
    routes.set(scene, { skein: await startPods(host, scene), nginx: await startPods(host, scene) })
  }
  leave()
  const routesOf = (proxy: 'skein' | 'nginx') => [healthy, ...routes.values().map((pair) => pair[proxy])]
  await startNginx(routesOf('nginx'))
  // A reload would close the scenes' connections, so the proxy starts when all routes exist.
  await lab.watch.stop()
  const created = routesOf('skein').map(async ({ host, endpoints, annotations }) => {
    const name = host.split('.')[0]!
    await lab.service(name, endpoints)
    await lab.client
      .resource(ingresses, 'default')
      .create(ingressOf(name, { paths: [['/', 'Prefix', name]], annotations }))
  })
  await Promise.all(created)
  lab.startAgent()
  await lab.answers(200, `http://${healthyHost}/ok`)
}, 120_000)

afterAll(() => resources.disposeAsync())

async function play(scene: Scene, address: string, { host, received }: Route): Promise<string> {
  using clients = new DisposableStack()
  return await scene.play({
    host,
    received,
    connect: async (protocol = 'HTTP/1.1') =>
      clients.adopt(await openClient(protocol, address, host), (client) => client.leave()),
  })
}

describe.each(Object.entries(groups))('%s', (_group, scenes) => {
  test.concurrent.each(scenes.map((scene) => [scene.name, scene] as const))('%s', async (_name, scene) => {
    const pair = routes.get(scene)!
    const [skein, nginx] = await Promise.all([
      play(scene, nodeAddress, pair.skein),
      play(scene, otherAddress, pair.nginx),
    ])
    expect({ skein, nginx }).toEqual({ skein: scene.outcome, nginx: (scene.nginx ?? scene).outcome })
  })
})

test('the proxy has reported no error', () => expect(lab.complaints).toEqual([]))
