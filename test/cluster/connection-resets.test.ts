import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import type { Past } from '../../agent/feature/operations/cluster-health/past.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { clientCommand, countLines, echoPodSpec, endTimesMs } from '../lab/sites/open-connections.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'

let cluster: SiteCluster
afterAll(() => cluster?.close(), 120_000)

const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name, labels: { app: name } },
  spec,
})
const service = (name: string, app: string, more: object = {}) =>
  object('v1', 'Service', name, { selector: { app }, ports: [{ port: 80 }], ...more })

test("a dead server's pod loses its connections at every client and server, and no other connection ends", async () => {
  const options = { nodes: 3, perSite: 3, images: ['python'], flags: ['--eviction-hard', 'none'] }
  cluster = await SiteCluster.open('resets', options)
  const [survivor, victim, edge] = cluster.servers as [Server, Server, Server]
  await survivor.up()
  await Promise.all([
    victim.up(['--join', await survivor.token()]),
    edge.start(['--join', await survivor.token('--edge')]).then(() => edge.ready()),
  ])
  const kubectl = (...args: string[]) => survivor.kubectl(args)
  const clusterIp = (name: string) => kubectl('get', 'service', name, '-o', 'jsonpath={.spec.clusterIP}')
  const logged = async (name: string, line: 'open' | 'closed') =>
    countLines(await kubectl('logs', name).catch(String), line)

  await kubectl('cordon', survivor.name)
  const labels = { app: 'echo' }
  const stdin = manifest(
    object('v1', 'Pod', 'locks', { ...echoPodSpec(), nodeName: survivor.name }),
    object('apps/v1', 'Deployment', 'echo', {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: echoPodSpec(['locks']) },
    }),
    // A bare pod is not evicted for five minutes.
    object('v1', 'Pod', 'patient', { ...echoPodSpec(), nodeName: victim.name }),
    service('patient', 'patient'),
    service('locks', 'locks'),
    service('echo', 'echo'),
    service('headless', 'echo', { clusterIP: 'None' }),
  )
  await survivor.kubectl(['create', '--validate=false', '-f', '-'], { stdin })
  await kubectl('create', 'ingress', 'echo', '--rule=/*=echo:80')
  await until('the pod has connected to its own server', async () => (await logged('locks', 'open')) === 1)
  const [echo, locks] = [await clusterIp('echo'), await clusterIp('locks')]
  const clients = [
    kubectl('exec', 'locks', '--', ...clientCommand('echo', 'headless')),
    survivor.host.output(clientCommand(echo)),
    cluster.sites[0]!.uplink.output(clientCommand('192.168.1.2')),
  ]
  const patientClient = survivor.host.output(clientCommand(await clusterIp('patient')))
  const edgeClient = edge.host.output(clientCommand(echo))
  const bystander = Bun.spawn(edge.host.command(clientCommand(locks)), { stdout: 'ignore' })
  // This stands for the connections of the dead server's own ingress proxy.
  const hostClient = Bun.spawn(victim.host.command(clientCommand(locks)), { stdout: 'ignore' })
  try {
    await until('the clients are connected', async () => {
      const counts = await Promise.all(['deployment/echo', 'locks', 'patient'].map((name) => logged(name, 'open')))
      return counts.join() === '10,5,2'
    })
    await edge.end('SIGTERM')
    await cluster.unplug(victim)
    await victim.powerOff()

    const timesMs = (await Promise.all(clients)).flatMap(endTimesMs)
    const evictedAt = await kubectl(
      'get',
      'pods',
      '-l',
      'app=echo',
      '-o',
      'jsonpath={..conditions[?(@.type=="DisruptionTarget")].lastTransitionTime}',
    )
    console.log(
      `connections ended ${timesMs.map((atMs) => atMs - Date.parse(evictedAt))} ms after the second of the eviction began`,
    )
    expect(timesMs).toHaveLength(8)
    const { availability }: Past = JSON.parse(await survivor.ask('health', '--past', '-o', 'json'))
    const { outages } = availability!.subjects.find(({ kind, name }) => kind === 'Deployment' && name === 'echo')!
    // The outage began when the server was last heard, and not when its pod was evicted.
    const outage = outages.find(({ cause }) => cause.includes(`the server ${victim.name} did not respond`))!
    expect(Date.parse(outage.since)).toBeLessThan(Date.parse(evictedAt))
    await until('the server has lost the dead clients', async () => (await logged('locks', 'closed')) === 3)
    await edge.start()
    expect(endTimesMs(await edgeClient)).toHaveLength(2)

    const removedMs = Date.now()
    await survivor.ask('node', 'remove', victim.name, '--force')
    expect(Math.min(...endTimesMs(await patientClient))).toBeGreaterThan(removedMs)
    expect(await logged('locks', 'closed')).toBe(3)
  } finally {
    for (const child of [bystander, hostClient]) child.kill()
  }
}, 400_000)
