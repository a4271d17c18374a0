import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { until } from '../../../../../test/lab/until.ts'
import { type Echo, echo, source } from '../../../../network/test/echo.ts'
import { join, Namespace } from '../../../../network/test/namespace.ts'
import { PortGuard } from './port-guard.ts'

setDefaultTimeout(60_000)
const [local, remote, podAddress, port] = ['192.168.9.1', '192.168.9.2', '10.42.1.2', 29000]
let node: Namespace
let peer: Namespace
let pod: Namespace
let guard: PortGuard
const servers: Echo[] = []

const nft = async (script: string): Promise<string> => node.sh(`nft -f - <<END\n${script}\nEND`)

beforeAll(async () => {
  node = new Namespace('node')
  peer = new Namespace('peer')
  pod = new Namespace('pod')
  node.sh('sysctl -qw net.ipv4.ip_forward=1')
  join([node, 'p', '10.42.1.1/24'], [pod, 'eth0', `${podAddress}/24`])
  join([node, 'eth0', `${local}/24`], [peer, 'eth0', `${remote}/24`])
  pod.sh('ip route add default via 10.42.1.1')
  peer.sh(`ip route add default via ${local}`)
  servers.push(await node.enter(() => echo('node', local, port)))
  servers.push(await peer.enter(() => echo('peer', remote, port)))
  servers.push(await pod.enter(() => echo('pod', podAddress, port)))
  guard = await node.enter(
    () => new PortGuard({ run: async (script) => void (await nft(script)), list: nft }, silentLogger),
  )
})

afterAll(async () => {
  await guard?.stop()
  for (const server of servers) server.stop()
  for (const namespace of [node, peer, pod]) namespace?.remove()
})

async function expectConnected(): Promise<void> {
  expect(await source(peer, local, port, 10_000)).toStartWith('node')
  expect(await source(node, remote, port, 10_000)).toStartWith('peer')
}

test('a pod reaches neither end of a mirror, also after a reload of the firewall', async () => {
  await guard.set([])
  expect(await source(pod, remote, port, 10_000)).toStartWith('peer')
  await guard.set([{ local, remote, port }])
  await nft('flush ruleset')
  await until('the rules are back', async () => (await nft('list tables')).includes('skein-mirrors'), 20_000)
  for (const address of [local, remote]) expect(await source(pod, address, port, 300)).not.toMatch(/^(node|peer)/)
  await expectConnected()
})

test("an orphaned image's rules do not block the next user of its port", async () => {
  await guard.set([
    { local, remote: '192.168.9.3', port },
    { local, remote, port },
  ])
  await expectConnected()
})

test("a Service with the same port does not get a mirror's connections", async () => {
  await guard.set([{ local, remote, port }])
  for (const hook of ['prerouting', 'output'])
    await nft(
      `table ip services { chain ${hook} { type nat hook ${hook} priority -100; tcp dport ${port} dnat to ${podAddress}; }; }`,
    )
  await expectConnected()
  await nft('delete table ip services')
})
