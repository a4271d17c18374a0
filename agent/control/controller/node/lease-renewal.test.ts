import { afterEach, beforeEach, expect, test } from 'bun:test'
import { nodeLeaseNamespace } from '../../../../api/object/node-lease.ts'
import { configmaps, leases, namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import { SimulatedCluster } from '../../test/cluster.ts'
import { VirtualTime } from '../../test/virtual-time.ts'

const names = ['node-0', 'node-1', 'node-2']
let time: VirtualTime
let cluster: SimulatedCluster
/** When the leader last heard each node over the mesh. */
const heard = new Map<string, number>()
const silent = new Set<string>()
let pulse: ReturnType<typeof setInterval>

beforeEach(async () => {
  heard.clear()
  silent.clear()
  time = new VirtualTime(1)
  cluster = await SimulatedCluster.start({ clock: time, heard: () => heard })
  // These workers write nothing themselves.
  for (const name of names) cluster.workers.dead.add(name)
  const hear = () => {
    for (const name of names) if (!silent.has(name)) heard.set(name, time.monotonicMs())
  }
  hear()
  pulse = setInterval(() => {
    hear()
    // A busy cluster never pauses its renewals.
    void cluster.client.resource(configmaps, nodeLeaseNamespace).create({ metadata: { generateName: 'busy-' } })
  }, 15_000)
  await cluster.client.resource(namespaces).create({ metadata: { name: nodeLeaseNamespace } })
  for (const name of names) {
    const metadata = { name, annotations: { 'skein.local/renewed-by-leader': 'true' } }
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: '2020-01-01T00:00:00.000000Z' }
    await cluster.client.resource(leases, nodeLeaseNamespace).create({ metadata, spec })
  }
  await sleep(61_000)
})

afterEach(async () => {
  clearInterval(pulse)
  await cluster.stop()
  time.restore()
})

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

const renewedAt = async (name: string) =>
  Date.parse((await cluster.client.resource(leases, nodeLeaseNamespace).get(name)).spec!.renewTime!)

const isReady = async (name: string) => {
  const { status } = await cluster.client.resource(nodes).get(name)
  return status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True'
}

test('all Leases are renewed by one write at each 30 s mark', async () => {
  await sleep(30_000)
  for (let round = 0; round < 5; round++) {
    const { revision } = cluster.store
    await sleep(30_000)
    const markMs = time.nowMs() - (time.nowMs() % 30_000)
    for (const name of names) expect(Math.abs((await renewedAt(name)) - markMs)).toBeLessThan(100)
    expect(cluster.store.revision - revision, 'two ConfigMaps and the record').toBe(3)
  }
  expect(await isReady('node-0')).toBe(true)
})

test('a silent node is not ready 50 s after it was last heard', async () => {
  silent.add('node-1')
  while (await isReady('node-1')) await sleep(500)
  expect(time.monotonicMs() - heard.get('node-1')!).toBeWithin(50_000, 51_000)
  const lastMs = await renewedAt('node-1')
  await sleep(90_000)
  expect(await renewedAt('node-1')).toBe(lastMs)
  expect(await isReady('node-0')).toBe(true)
})

test('a new leader renews the Leases of nodes that it has not heard yet, and marks no node early', async () => {
  silent.add('node-2')
  await sleep(90_000)
  const deadMs = await renewedAt('node-2')
  silent.add('node-1')
  heard.clear()
  const [changedMs, sinceMs] = [time.nowMs(), time.monotonicMs()]
  await cluster.changeLeader()
  await sleep(100)
  expect(await renewedAt('node-0')).toBeGreaterThanOrEqual(Math.floor(changedMs))
  expect(await renewedAt('node-2')).toBe(deadMs)
  while (await isReady('node-1')) await sleep(500)
  expect(time.monotonicMs() - sinceMs).toBeWithin(50_000, 51_000)
  expect(await isReady('node-0')).toBe(true)
})
