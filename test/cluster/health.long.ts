import { Database } from 'bun:sqlite'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { writePrivateFile } from '../../mesh/identity/private-file.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { leaderOf } from '../lab/leader.ts'
import {
  askAcross,
  conditionOf,
  deployEverywhere,
  exitCodeOf,
  failingOn,
  probedOn,
  untilAllReach,
} from '../lab/pod-paths.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(600_000)

let cluster: ClusterOfThree
let [s1, s2, s3] = [] as unknown as [Server, Server, Server]

const nft = ({ host }: Server, script: string) => host.output(['nft', script])
const alarmsOf = async ({ directory }: Server) =>
  (await Bun.file(`${directory}/agent.log`).text()).split('\n').filter((line) => line.includes('a health check fails'))

async function untilHealthy(): Promise<void> {
  for (const server of cluster.servers) {
    await untilEqual(`the probes of ${server.name}`, async () => Object.values(await probedOn(server)), ['ok', 'ok'])
    await untilEqual(`what fails on ${server.name}`, () => failingOn(server), [])
  }
}

/** Longer than any check takes to fail: that nothing happens cannot be waited for otherwise. */
const aWhile = () => Bun.sleep(45_000)

beforeAll(async () => {
  cluster = await ClusterOfThree.open('health', { images: ['busybox'] })
  ;[s1, s2, s3] = cluster.servers as [Server, Server, Server]
  await deployEverywhere(s1)
  await untilAllReach(cluster.servers)
  await untilHealthy()
})

let closeCluster = () => cluster.close()
afterAll(() => closeCluster())

test('no alarm without outside DNS, under a default-deny policy, for a peer that is off, or after standing still', async () => {
  const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] }
  const policy = manifest({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'none' },
    spec,
  })
  await s1.kubectl(['apply', '-f', '-'], { stdin: policy })
  await untilEqual('the policy holds', () => askAcross(s1, s2), '')
  process.kill(s3.pid!, 'SIGSTOP')
  await aWhile().finally(() => process.kill(s3.pid!, 'SIGCONT'))
  expect((await probedOn(s1)).s2).toBe('ok')
  await untilHealthy()
  await s1.kubectl(['delete', '-f', '-'], { stdin: policy })
  expect((await Promise.all(cluster.servers.map(alarmsOf))).flat()).toEqual([])
})

test('an idle path between sites gets no probes; one that breaks is reported once pods use it', async () => {
  const chain = 'type filter hook forward priority 0; iifname "skt-*" ip saddr 10.42.0.0/16 tcp dport 28460 counter;'
  await nft(s1, `table ip seen { chain forwarded { ${chain} }; }`)
  const seen = async () => /packets (\d+)/.exec(await nft(s1, 'list table ip seen'))![1]
  await aWhile()
  const before = await seen()
  await aWhile()
  expect(await seen()).toBe(before)

  // A policy route, of which no table of Skein's knows.
  const range = await s1.kubectl(['get', 'node', 's3', '-o', 'jsonpath={.spec.podCIDR}'])
  await s2.host.output(['ip', 'rule', 'add', 'to', range, 'blackhole'])
  await untilEqual('what fails on s2', () => askAcross(s2, s3).then(() => failingOn(s2)), ['pod-to-remote-pod s3'])
  expect((await s2.skein(['network', '--data-dir', s2.dataDirectory])).stdout).toMatch(/s3 .* pods unreachable/)
  await s2.host.output(['ip', 'rule', 'del', 'to', range, 'blackhole'])
  await untilHealthy()
})

test('flushed rules and routes, a removed address and a device that is down are restored', async () => {
  const script = `nft flush ruleset; ip route flush proto 83; ip -4 addr flush dev lo scope global
    ip link set $(ip -o link | grep -o 'skt-[0-9a-f]*') down; sysctl -qw net.ipv4.conf.eth0.forwarding=0`
  await s2.host.output(['sh', '-ec', script])
  await untilAllReach(cluster.servers)
  expect(await s2.host.output(['sysctl', '-n', 'net.ipv4.conf.eth0.forwarding'])).toBe('1\n')
  await untilHealthy()
})

test('a firewall that keeps pods from the API and the DNS', async () => {
  await nft(s2, 'table ip strict { chain in { type filter hook input priority 0; iifname "veth*" drop; }; }')
  await untilEqual('what fails', () => failingOn(s2), ['pod-to-api', 'cluster-dns'])
  await nft(s2, 'delete table ip strict')
  await untilHealthy()
  await until('the condition is over', async () => (await conditionOf(s2, 'HealthCheckFailing'))?.status === 'False')
})

test('a name server that has worked and stops', async () => {
  const script = `await Bun.udpSocket({ hostname: '51.10.0.53', port: 53, socket: { data(socket, query, port, address) {
    query[2] |= 0x80; query[3] = 0x83; socket.send(query, port, address) } } })`
  const { host } = await (await cluster.lab.segment()).publicHost('dns', 53)
  const server = Bun.spawn(host.command([process.execPath, '-e', script]), { stdout: 'ignore' })
  try {
    await s1.kubectl([
      'create',
      'configmap',
      '-n',
      'kube-system',
      'kube-dns',
      '--from-literal=upstreamNameservers=["51.10.0.53"]',
    ])
    await until('it has worked', () => Bun.file(`${s2.dataDirectory}/network/working-name-servers`).exists())
  } finally {
    server.kill()
  }
  // The probe is rare, but a failed query triggers it.
  await s2.host.output(['sh', '-c', 'dig +tries=1 @10.43.0.10 example.test || true'])
  await untilEqual('what fails', () => failingOn(s2), ['outside-dns'])
  await s1.kubectl(['delete', 'configmap', '-n', 'kube-system', 'kube-dns'])
})

test('an agent that is killed leaves no device of its probes', async () => {
  const devices = async () => (await s1.host.output(['ip', '-o', 'link'])).match(/vethsk/g)?.length ?? 0
  expect(await devices()).toBe(2)
  await s1.end('SIGKILL')
  await untilEqual('its devices', devices, 0)
})

test('a store that has stopped shows in status, at port 10256 and in the Node', async () => {
  // The servers of one site compare each minute's checkpoint. Between sites, that can take a quarter of an hour.
  await cluster.close()
  const site = await SiteCluster.open('stopped-store', { nodes: 3, perSite: 3, images: [] })
  closeCluster = () => site.close()
  await site.start()
  const leader = await leaderOf(site.servers)
  await leader.writeKubeconfig()
  const server = site.servers.find((one) => one !== leader)!
  const healthz = () =>
    server.host.output(['curl', '-so', '/dev/null', '-w', '%{http_code}', 'http://127.0.0.1:10256/healthz'])
  expect(await healthz()).toBe('200')
  await server.end('SIGTERM')
  // Its state now differs from the others', which a later checksum shows.
  const view = new Database(dataDirectoryAt(server.dataDirectory).view)
  for (const table of ['entries', 'refs'])
    view.run(`UPDATE ${table} SET created = created + 1 WHERE key LIKE '%/namespaces/kube-public'`)
  view.close()
  // A recent repair keeps the node from replacing its view.
  const { lastRepair, view: file } = dataDirectoryAt(server.dataDirectory)
  await writePrivateFile(lastRepair, JSON.stringify({ format: 1, file, atMs: Date.now() }))
  await server.start()
  let writes = 0
  await until(
    'the store stops',
    async () => {
      // Only a write reaches a checkpoint.
      await Bun.sleep(5000)
      await leader.kubectl(['create', 'configmap', `write-${writes++}`])
      return (await failingOn(server).catch((): string[] => [])).includes('store')
    },
    300_000,
  )
  expect((await server.status())!.parts).toContainEqual(expect.objectContaining({ name: 'store', state: 'failed' }))
  expect([await exitCodeOf(server, 'status'), await healthz()]).toEqual([1, '503'])
  await until(
    'the Node is not Ready',
    async () => (await conditionOf(leader, 'Ready', server.name))?.status === 'Unknown',
  )
})
