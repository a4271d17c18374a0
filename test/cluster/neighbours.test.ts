/** Two servers in one private network. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import { deployEverywhere, untilAllReach } from '../lab/pod-paths.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

let lab: Lab
let first: Server
let second: Server

beforeAll(async () => {
  lab = await Lab.forTest('neighb')
  const { router } = await (await lab.segment()).network('shop', 7, 'plain')
  const flags = ['--dht', 'none']
  first = await lab.networkServer('first', router, 7, 11, { flags, images: ['busybox'] })
  second = await lab.networkServer('second', router, 7, 12, { flags, images: ['busybox'] })
  await first.up()
  await second.up(['--join', await first.token()])
  await deployEverywhere(first)
  await untilAllReach([first, second])
})
afterAll(() => lab?.close())

test("a namespace's usage comes from all nodes, and only its own users see it", async () => {
  await first.kubectl(['create', 'role', 'pods', '--verb=list', '--resource=pods'])
  await first.kubectl(['create', 'rolebinding', 'pods', '--role=pods', '--user=ann'])
  const get = (...target: string[]) => first.kubectl(['get', ...target, '--as=ann', '-o', 'json'])
  const { values, missingNodes } = JSON.parse(await get('namespaceusage', 'default'))
  expect(missingNodes).toBe(0)
  for (const name of ['cpu', 'memory', 'received', 'sent']) expect(Math.max(...values[name])).toBeGreaterThan(0)
  expect(await messageOf(get('namespaceusage', 'kube-system'))).toContain('cannot list resource "pods"')
  expect(await messageOf(get('nodeusage', 'first'))).toContain('cannot get resource "nodes"')
  expect(await first.ask('usage')).toMatch(/^memory +[\d.]+ [MGT]iB/m)
})

test('programs find the LAN addresses in the Nodes', async () => {
  const fields = [
    '.status.addresses[0].address',
    '.metadata.annotations.network\\.rook\\.io/mon-ip',
    '.status.addresses[?(@.type=="InternalIP")].address',
  ]
  const addressesOf = (name: string) => () =>
    first.kubectl(['get', 'node', name, '-o', `jsonpath=${fields.map((field) => `{${field}}`).join(', ')}`])
  await first.kubectl(['annotate', 'node', 'second', '--overwrite', 'network.rook.io/mon-ip=192.168.8.12'])
  await untilEqual('the first node', addressesOf('first'), '192.168.7.11, 192.168.7.11, 10.44.0.1 192.168.7.11')
  await untilEqual('the second node', addressesOf('second'), '192.168.7.12, 192.168.8.12, 10.44.0.2 192.168.7.12')
})

/** Counts the unencrypted packets for pods that pass the first server's network interface during the action. */
async function clearPacketsDuring(action: () => Promise<unknown>): Promise<number> {
  const rules = (side: string) =>
    `${side} eth0 ip daddr 10.42.0.0/16 counter name clear; ${side} eth0 udp dport 8483 counter name clear`
  const table = `table ip wire { counter clear {}
    chain in { type filter hook prerouting priority -400; ${rules('iif')}; }
    chain out { type filter hook postrouting priority 400; ${rules('oif')}; }
  }`
  await first.host.output(['nft', table])
  await action()
  const listed = await first.host.output(['nft', 'list counter ip wire clear'])
  await first.host.output(['nft', 'delete table ip wire'])
  return Number(/packets (\d+)/.exec(listed)![1])
}

test('with --encrypt always on one node, its pod traffic is never sent unencrypted', async () => {
  const exchange = () => untilAllReach([first, second])
  await until('a plain route is used', async () => (await clearPacketsDuring(exchange)) > 0)
  await first.end('SIGTERM')
  await first.up(['--encrypt', 'always'])
  await exchange()
  expect(await clearPacketsDuring(exchange)).toBe(0)
  await until('the warning', async () =>
    (await first.ask('status')).includes('--encrypt=always is set on this node, but not on second'),
  )
  await first.end('SIGTERM')
  const request = () => first.host.run(['curl', '--noproxy', '*', '-m', '1', 'http://10.42.1.2:8080/'])
  expect(await clearPacketsDuring(request)).toBe(0)
})
