/** What health says about pool addresses when a server fails, beside the last release, and on an edge node. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import type { ClusterHealth } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { edgeTaint } from '../../api/object/edge-node.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { tellingPods, tellingService } from '../lab/telling-pods.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(900_000)

const images = ['busybox']
const healthOf = async (server: Server): Promise<ClusterHealth> =>
  JSON.parse((await server.skein(['health', '--output', 'json', '--data-dir', server.dataDirectory])).stdout)
const statesOf = async (server: Server): Promise<Record<string, string>> =>
  Object.fromEntries((await healthOf(server)).addresses!.map(({ kind, name, state }) => [name || kind, state]))
const isServed = async (client: Host, address: string): Promise<boolean> =>
  (await client.run(['curl', '-sfm2', '--noproxy', '*', `http://${address}/`])).exitCode === 0

/** Each incident that has an address that is down, as its code and the subjects of those addresses. */
async function outagesOf(server: Server): Promise<string[][]> {
  return (await healthOf(server)).incidents
    .map(({ code, details }) => [code, ...details.flatMap((one) => (one.code === 'address-down' ? one.subject : []))])
    .filter(({ length }) => length > 1)
}

function published(name: string, address: string, node?: string): object[] {
  const pods = { tolerations: [edgeTaint], nodeSelector: node ? { 'kubernetes.io/hostname': node } : undefined }
  const spec = { type: 'LoadBalancer', externalTrafficPolicy: node ? 'Local' : 'Cluster' }
  return [tellingPods(name, pods), tellingService(name, name, spec, { 'metallb.io/loadBalancerIPs': address })]
}

async function withLab(name: string, run: (lab: Lab) => Promise<void>): Promise<void> {
  const lab = await Lab.forTest(name)
  await run(lab).finally(() => lab.close())
}

test('only the address that has lost its server is down, under the incident of that server', () =>
  withLab('states', async (lab) => {
    const segment = await lab.segment()
    const theSwitch = (await segment.network('shop', 7, 'none')).router
    const client = await segment.networkHost('client', theSwitch, 7, 99)
    const flags = ['--dht', 'none', '--api-address', '192.168.7.200']
    const old = await lab.networkServer('s1', theSwitch, 7, 11, {
      flags,
      images,
      executable: await releaseExecutable(),
    })
    const observer = await lab.networkServer('s2', theSwitch, 7, 12, { flags, images })
    const failing = await lab.networkServer('s3', theSwitch, 7, 13, { flags, images })
    await old.up()
    for (const server of [observer, failing]) await server.up(['--join', await old.token()])
    await old.ask('pool', 'add', 'shop', '192.168.7.240-192.168.7.250')
    const objects = [
      ...published('spread', '192.168.7.240'),
      ...published('old', '192.168.7.241', 's1'),
      ...published('single', '192.168.7.242', 's3'),
    ]
    await old.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })
    const serving = { API: 'serving', spread: 'serving', old: 'serving', single: 'serving' }
    await untilEqual('all serve', () => statesOf(observer), serving)
    await until('the client is served', () => isServed(client, '192.168.7.242'))

    const plug = (state: string) => theSwitch.output(['ip', 'link', 'set', 'host13', state])
    await plug('down')
    const failedMs = Date.now()
    await untilEqual('the outage has its cause', () => outagesOf(observer), [['node-silent', 'default/service/single']])
    await untilEqual('the others serve', () => statesOf(observer), { ...serving, single: 'down' })
    await until('the client agrees', () => isServed(client, '192.168.7.240'))
    expect(await isServed(client, '192.168.7.242')).toBe(false)
    // The server without a cable cannot know whether another one serves.
    expect((await failing.status())?.warnings?.filter(({ code }) => code === 'address-down')).toEqual([])
    const { since } = (await healthOf(observer)).addresses![0]!
    console.log(`the outage is dated ${Date.parse(since) - failedMs} ms after the cable was pulled`)

    await plug('up')
    await until('the client is served again', () => isServed(client, '192.168.7.242'))
    const servedMs = Date.now()
    await untilEqual('all serve again', () => statesOf(observer), serving)
    const recovered = (await healthOf(observer)).addresses!.find(({ name }) => name === 'single')!
    console.log(`its end is dated ${Date.parse(recovered.since) - servedMs} ms after the client's first response`)
    await untilEqual('no outage is left', () => outagesOf(observer), [])
  }))

test("an edge node's address is an incident at its uplink", () =>
  withLab('edgestates', async (lab) => {
    const hub = await lab.publicServer('hub', 1, { images })
    const { server: edge, router } = await lab.siteServer('till', 2, 'plain', { images })
    await hub.up()
    await edge.start(['--join', await hub.token('--edge', '--site', 'shop')])
    await edge.ready()
    const [, network] = /(192\.168\.\d+)\./.exec(await edge.host.output(['ip', '-4', '-o', 'address']))!
    await hub.ask('pool', 'add', 'shop', `${network}.240-${network}.250`)
    await hub.kubectl(['apply', '-f', '-'], { stdin: manifest(...published('web', `${network}.240`, 'till')) })
    await untilEqual('it serves', () => statesOf(hub), { web: 'serving' })
    await until('the client is served', () => isServed(router, `${network}.240`))
    await hub.kubectl(['set', 'image', 'pod', '-l', 'app=web', 'main=skein.local/missing:1'])
    await untilEqual('the outage has its cause', () => outagesOf(hub), [
      ['workload-unavailable', 'default/service/web'],
    ])
    await hub.kubectl(['delete', 'pod', '-l', 'app=web'])
    await untilEqual('the outage has ended', () => outagesOf(hub), [])
  }))
