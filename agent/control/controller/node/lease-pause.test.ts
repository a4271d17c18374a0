import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { LeaseReaders } from '../../../../api/local/lease-readers.ts'
import { derivedRenewalAnnotation, nodeLeaseNamespace } from '../../../../api/object/node-lease.ts'
import { leases, namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import { StoreError } from '../../../../mesh/store/store.ts'
import { SimulatedCluster } from '../../test/cluster.ts'
import { VirtualTime } from '../../test/virtual-time.ts'

const names = ['node-0', 'node-1', 'node-2']
let time: VirtualTime
let cluster: SimulatedCluster
let readers: LeaseReaders
const heard = new Map<string, number>()
const silent = new Set<string>()
let pulse: ReturnType<typeof setInterval>

beforeEach(async () => {
  silent.clear()
  time = new VirtualTime(1)
  const hear = () => {
    for (const name of names) if (!silent.has(name)) heard.set(name, time.monotonicMs())
  }
  hear()
  pulse = setInterval(hear, 15_000)
  cluster = await SimulatedCluster.start({ clock: time, heard: () => heard })
  // These workers write nothing themselves.
  for (const name of names) cluster.workers.dead.add(name)
  await cluster.client.resource(namespaces).create({ metadata: { name: nodeLeaseNamespace } })
  for (const name of names) {
    const metadata = { name, annotations: { [derivedRenewalAnnotation]: 'true' } }
    const spec = { renewTime: '2020-01-01T00:00:00.000000Z' }
    await cluster.client.resource(leases, nodeLeaseNamespace).create({ metadata, spec })
  }
  const { registry } = cluster.api
  readers = LeaseReaders.of(registry, registry.definitionOf(leases), nodeLeaseNamespace)!
  await sleep(185_000)
  expect(await ageMs('node-0')).toBeGreaterThan(90_000)
})

afterEach(async () => {
  clearInterval(pulse)
  await cluster.stop()
  time.restore()
})

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** Reads in-process, which requests no renewal. */
async function ageMs(name: string): Promise<number> {
  const { spec } = await cluster.client.resource(leases, nodeLeaseNamespace).get(name, { resourceVersion: '0' })
  return time.nowMs() - Date.parse(spec!.renewTime!)
}

async function isReady(name: string): Promise<boolean> {
  const { status } = await cluster.client.resource(nodes).get(name)
  return status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True'
}

async function writesDuring(ms: number): Promise<number> {
  const { revision } = cluster.store
  await sleep(ms)
  return cluster.store.revision - revision
}

test('an idle cluster writes every 330 s, and its nodes stay ready', async () => {
  expect(await writesDuring(990_000)).toBe(3)
  expect(await isReady('node-0')).toBe(true)
})

test('two renewals follow any other write, which leaves the compaction window with the third', async () => {
  await cluster.client.resource(leases, 'default').create({ metadata: { name: 'other' } })
  const { revision } = cluster.store
  expect([await writesDuring(60_000), await writesDuring(270_000), await writesDuring(60_000)]).toEqual([2, 0, 1])
  expect(cluster.api.registry.cache.compactionWindow).toBeGreaterThan(revision)
})

test('concurrent reads share one request, and the renewals pause again', async () => {
  const { revision } = cluster.store
  await Promise.all(Array.from({ length: 50 }, () => readers.freshen('0')))
  expect(await ageMs('node-0')).toBeLessThan(1000)
  await sleep(1000)
  expect(cluster.store.revision - revision).toBe(2)
  expect([await writesDuring(300_000), await writesDuring(270_000)]).toEqual([10, 0])
})

test('a watch keeps the Leases fresh, also under a new leader, until it ends', async () => {
  const removeWatch = readers.addWatch()
  for (let step = 0; step < 400; step++) {
    if (step === 20) await cluster.changeLeader()
    await sleep(10_000)
    expect(await ageMs('node-0')).toBeLessThan(31_000)
  }
  removeWatch()
  await sleep(3600_000)
  expect(await writesDuring(330_000)).toBe(1)
})

test.each([0, 10_000, 20_000])('a node that falls silent after %i ms is not ready 50 s later', async (delayMs) => {
  await sleep(delayMs)
  silent.add('node-1')
  const silentMs = () => time.monotonicMs() - heard.get('node-1')!
  while (await isReady('node-1')) await sleep(500)
  expect(silentMs()).toBeWithin(50_000, 51_000)
  await sleep(180_000)
  expect(await writesDuring(330_000)).toBe(1)
  await readers.freshen(undefined)
  expect(silentMs() - (await ageMs('node-1'))).toBeWithin(0, 36_000)
  silent.clear()
  await sleep(46_000)
  expect(await ageMs('node-1')).toBeLessThan(31_000)
})

test('a request and its renewal are not signs of life', async () => {
  silent.add('node-1')
  await sleep(15_000)
  await readers.freshen(undefined)
  while (await isReady('node-1')) await sleep(500)
  expect(time.monotonicMs() - heard.get('node-1')!).toBeWithin(50_000, 51_000)
})

test('a new leader renews the paused Leases of nodes that it has not heard yet', async () => {
  heard.clear()
  await cluster.changeLeader()
  await sleep(100)
  expect(await ageMs('node-0')).toBeLessThan(1000)
})

test('without a quorum a read goes on, and a watch repeats its request', async () => {
  const fail = () => sleep(8000).then(() => Promise.reject(new StoreError('NoQuorum', 'no quorum')))
  const faults = (['barrier', 'commit'] as const).map((method) => spyOn(cluster.store, method).mockImplementation(fail))
  const sinceMs = time.monotonicMs()
  await readers.freshen('0')
  expect(time.monotonicMs() - sinceMs).toBeLessThan(2100)
  const removeWatch = readers.addWatch()
  await sleep(20_000)
  for (const fault of faults) fault.mockRestore()
  await sleep(15_000)
  expect(await ageMs('node-0')).toBeLessThan(15_000)
  removeWatch()
})

test('a read goes on if its request gets no response', async () => {
  spyOn(cluster.store, 'commit').mockImplementationOnce(() => new Promise(() => {}))
  await readers.freshen(undefined)
  expect(await ageMs('node-0')).toBeGreaterThan(90_000)
})
