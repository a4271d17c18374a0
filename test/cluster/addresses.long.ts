/** Three servers on a plain switch, and a client there that knows nothing of them. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFile } from 'node:fs/promises'
import type { PoolList } from '../../agent/feature/network/load-balancer/rpc.ts'
import type { ServiceSpec } from '../../api/schema/generated/types/core-v1.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { tellingPods, tellingService } from '../lab/telling-pods.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(900_000)

const at = (last: number) => `192.168.7.${last}`
const [api, spread, local, single, guarded, sticky, near] = [
  at(200),
  at(240),
  at(241),
  at(242),
  at(243),
  at(244),
  at(245),
]
const six = 'fd07::f0'
const servers: Server[] = []
let lab: Lab
let theSwitch: Host
let client: Host

/** From the client, at the API's one address. */
const kubectl = (args: string[], stdin?: string) =>
  client.output(['kubectl', '--kubeconfig', servers[0]!.kubeconfig, ...args], { stdin })
const get = async (place: string, from = client) =>
  (await from.run(['curl', '-sm3', '--noproxy', '*', `http://${place}/`])).stdout.trim()
const plug = (server: Server, state: 'up' | 'down') =>
  theSwitch.output(['ip', 'link', 'set', `host1${server.name.at(-1)}`, state])
const balanced = (name: string, app: string, addresses: string, spec: ServiceSpec = {}) =>
  tellingService(name, app, { type: 'LoadBalancer', ...spec }, { 'metallb.io/loadBalancerIPs': addresses })

async function holderOf(address: string, asked = servers[0]!): Promise<Server | undefined> {
  const { addresses } = JSON.parse(await asked.ask('pool', 'list', '--output', 'json')) as PoolList
  return servers.find(({ name }) => name === addresses.find((one) => one.address === address)?.node)
}

async function nodesAnswering(address: string): Promise<string[]> {
  const names = new Set<string>()
  for (let count = 0; count < 25; count++) names.add((await get(address)).split(' ')[0]!)
  return [...names].sort()
}

async function allAnswer(): Promise<void> {
  for (const place of [spread, local, `[${six}]`]) await until(place, async () => (await get(place)).startsWith('s'))
  await until('the API', () => kubectl(['get', 'nodes', '--request-timeout=5s']).then(Boolean, () => false))
}

/** The pause gives a wrong second announcement the time to show. */
async function allAnswerAfter(action: Promise<unknown>): Promise<void> {
  await action
  await Promise.all([allAnswer(), Bun.sleep(4000)])
}

async function cutOffAndReturn(server: Server): Promise<void> {
  await allAnswerAfter(plug(server, 'down'))
  await allAnswerAfter(plug(server, 'up'))
}

beforeAll(async () => {
  lab = await Lab.forTest('lb')
  const segment = await lab.segment()
  theSwitch = (await segment.network('shop', 7, 'none')).router
  client = await segment.networkHost('client', theSwitch, 7, 99)
  for (const number of [1, 2, 3]) {
    const flags = ['--dht', 'none', ...(number === 1 ? ['--api-address', api, 'fd07::200', 'api.shop.example'] : [])]
    servers.push(await lab.networkServer(`s${number}`, theSwitch, 7, 10 + number, { flags, images: ['busybox'] }))
  }
  for (const [index, host] of [client, ...servers.map((server) => server.host)].entries())
    await host.output(['ip', 'addr', 'add', `fd07::1${index}/64`, 'dev', 'eth0', 'nodad'])
  const [first, ...others] = servers as [Server, ...Server[]]
  await first.foundWith(await releaseExecutable())
  await first.up()
  await first.pack(others)
  await Promise.all(others.map((server) => server.up()))
  await first.ask('pool', 'add', 'shop', `${at(240)}-${at(250)}`, 'fd07::f0/124')
  const objects = [
    tellingPods('web'),
    tellingPods('single', { nodeSelector: { 'kubernetes.io/hostname': 's2' } }),
    balanced('spread', 'web', `${spread},${six}`),
    balanced('local', 'web', local, { externalTrafficPolicy: 'Local' }),
    balanced('single', 'single', single, { externalTrafficPolicy: 'Local', healthCheckNodePort: 30999 }),
    balanced('guarded', 'web', guarded, { loadBalancerSourceRanges: [`${at(98)}/32`] }),
    balanced('sticky', 'web', sticky, { sessionAffinity: 'ClientIP' }),
    balanced('near', 'web', near, { trafficDistribution: 'PreferSameNode' }),
  ]
  await kubectl(['apply', '-f', '-'], manifest(...objects))
  await until('three voters', async () => (await first.status())?.quorum?.voters.length === 3, 300_000)
  await untilEqual('all pods answer', () => nodesAnswering(spread), ['s1', 's2', 's3'], 300_000)
})

afterAll(() => lab?.close())

test('the API answers at its addresses and by its name, with a certificate for them', async () => {
  expect(await Bun.file(servers[2]!.kubeconfig).text()).toContain(`https://${api}:6443`)
  for (const flag of ['--server=https://[fd07::200]:6443', '--tls-server-name=api.shop.example'])
    expect(await kubectl([flag, 'get', 'nodes'])).toContain('s3')
})

test('services are reached as they ask', async () => {
  await allAnswer()
  await untilEqual("Local: the pod's node, and the client's address", () => get(single), `s2 ${at(99)}`)
  const checks = await Promise.all(
    [11, 12].map(async (last) => JSON.parse(await get(`${at(last)}:30999`)).localEndpoints),
  )
  expect(checks).toEqual([0, 1])
  expect(await nodesAnswering(sticky)).toEqual([expect.stringMatching(/^s/)])
  expect(await nodesAnswering(near)).toEqual([(await holderOf(near))!.name])
  expect(await get(guarded)).toBe('')
  expect(await get(guarded, await (await lab.segment()).networkHost('friend', theSwitch, 7, 98))).toStartWith('s')
  expect(await kubectl(['describe', 'service', 'single'])).toContain(`node s2 announces ${single}`)
})

test('each server is cut off in turn, and comes back', async () => {
  for (const server of servers) {
    await cutOffAndReturn(server)
    await untilEqual('all pods answer', () => nodesAnswering(spread), ['s1', 's2', 's3'])
  }
  for (const server of servers) expect((await server.status())!.remarks?.join() ?? '').not.toContain('the device')
})

/** Asks for the addresses by ARP until its input ends, and prints each that two servers answered for in three rounds in a row. */
const arpWatcher = `import collections, select, socket, sys, time
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x806)); wire.bind(('eth0', 0))
own, runs = wire.getsockname()[4], collections.Counter()
while not select.select([sys.stdin], [], [], 0)[0]:
    answers, end = collections.defaultdict(set), time.time() + .1
    for address in sys.argv[1:]:
        wire.send(b'\\xff' * 6 + own + bytes.fromhex('08060001080006040001') + own + socket.inet_aton('${at(99)}') + bytes(6) + socket.inet_aton(address))
    while select.select([wire], [], [], max(0, end - time.time()))[0]:
        frame = wire.recv(99)
        if frame[:6] == own and frame[21] == 2: answers[socket.inet_ntoa(frame[28:32])].add(frame[6:12])
    for address in sys.argv[1:]:
        runs[address] = runs[address] + 1 if len(answers[address]) > 1 else 0
        if runs[address] == 3: print(address, flush=True)
print('done')`

test('nodes of the last release and of this one never announce an address together, also after a rollback', async () => {
  const [old, current] = [await releaseExecutable(), `${servers[0]!.executable}.current`]
  await copyFile(servers[0]!.executable, current)
  const watcher = Bun.spawn(client.command(['python3', '-c', arpWatcher, api, spread, local, sticky, near]), {
    stdin: 'pipe',
    stderr: 'inherit',
  })
  const restart = async (server: Server, executable: string) => {
    await server.end('SIGTERM')
    await server.install(executable)
    await allAnswerAfter(server.up())
  }
  const first = (await holderOf(spread))!
  const second = servers.find((server) => server !== first)!
  await restart(first, old)
  await restart(second, old)
  for (const server of servers) await cutOffAndReturn(server)
  await restart(first, current)
  await restart(second, current)
  await watcher.stdin.end()
  expect(await watcher.stdout.text()).toBe('done\n')
})

test("an agent that stops hands over the API's address; the last server has them all, without a majority", async () => {
  const stopped = (await holderOf(api))!
  const [dying, last] = servers.filter((server) => server !== stopped) as [Server, Server]
  await allAnswerAfter(stopped.end('SIGTERM'))
  expect(await holderOf(api, last)).not.toBe(stopped)
  await allAnswerAfter(plug(dying, 'down').then(() => dying.powerOff()))
  // The stopped agent's pool addresses move only when its rules count as outdated.
  for (const address of [api, spread, six])
    await untilEqual(address, async () => (await holderOf(address, last))?.name, last.name)
})
