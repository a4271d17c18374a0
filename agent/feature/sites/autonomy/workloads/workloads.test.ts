import { expect, setDefaultTimeout, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { verdictAnnotation } from '../../../../../api/object/site.ts'
import { jobs, namespaces, nodes, pods } from '../../../../../api/schema/generated/resources.ts'
import { type RecordChange, Records } from '../../../../../mesh/site-log/records.ts'
import stored from '../../../../../test/fixtures/site-workloads-1.json'
import { withMetadata } from '../../../../control/object/meta.ts'
import { claim } from './claim.ts'
import { isOfJob } from './facts.ts'
import { isSpent, type PodRecord, removal, withTick } from './records.ts'
import { fits } from './room.ts'
import { firstViolation } from './test/model.ts'
import { mutations } from './test/mutations.ts'
import { ToyShop } from './test/toy-shop.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

function settled(shop = new ToyShop()) {
  shop.settle()
  return { shop, a: shop.nodes[0], b: shop.nodes[1], main: shop.main }
}

test('the invariants hold for 50 seeds', () => {
  expect(firstViolation(0, 50)).toBeUndefined()
})

test('each mutation matches its file once', () => {
  for (const { name, file, from } of mutations) expect(readFileSync(file, 'utf8').split(from), name).toHaveLength(2)
})

test('a running pod is recorded again in a new generation', () => {
  const { shop, a } = settled()
  shop.records = new Records()
  a.restartAgent()
  shop.settle()
  expect(shop.records.get('pods/shop/db-0')?.value).toEqual({ uid: shop.running[0]!.metadata!.uid, node: 'a' })
})

test('a successor says why it waits, and starts when the silent node is out of service', () => {
  const { shop, a, b, main } = settled()
  a.powerOff()
  main.deletePod(main.all(pods)[0]!, true)
  shop.settle()
  expect(claim(b.facts, main.all(pods)[0]!, false)).toContain('may still run on node a')
  main.put(nodes, {
    ...main.all(nodes)[0]!,
    spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] },
  })
  shop.settle()
  expect(shop.running.map(({ spec }) => spec!.nodeName)).toEqual(['b'])
})

test('a pod whose record was replaced is killed, also after a restart of the agent', () => {
  const { shop, a } = settled()
  shop.commit([{ ...shop.records.get('pods/shop/db-0')!, value: { uid: 'other', node: 'b' } }])
  a.restartAgent()
  expect(() => a.reconcile()).toThrow('a pod was stopped')
})

test("a killed pod's sandbox does not earn it a record while Forbid applies", () => {
  const { shop, a, main } = settled(new ToyShop({ concurrencyPolicy: 'Forbid' }))
  shop.nowMs += 60_000
  for (const node of shop.nodes) node.finishJobs = () => {}
  shop.settle()
  const record = shop.records.list<PodRecord>('pods/').find(({ value }) => value.job)!
  const successor = { uid: 'next', node: 'b', job: { ...record.value.job, uid: 'next' } }
  shop.commit([removal(record), { key: 'pods/shop/next', version: 0, value: successor }])
  expect(claim(a.facts, main.all(pods).find(isOfJob)!, true)).toContain('the concurrency policy is Forbid')
})

test('a Job on a fenced node does not block Forbid', () => {
  const { shop, a, main } = settled(new ToyShop({ concurrencyPolicy: 'Forbid' }))
  shop.isUnharmed = false
  shop.nowMs += 60_000
  a.finishJobs = () => {}
  shop.settle()
  a.powerOff()
  main.put(nodes, withMetadata(main.all(nodes)[0]!, { annotations: { [verdictAnnotation]: 'dead' } }))
  shop.setFence(a, true)
  shop.nowMs += 60_000
  shop.settle()
  expect(main.all(jobs).map(({ status }) => [status!.failed, status!.succeeded])).toEqual([
    [1, 1],
    [0, 1],
  ])
})

test('a long history blocks no tick, and a namespace stays within its share', () => {
  const { shop, a, b } = settled(new ToyShop({ successfulJobsHistoryLimit: 100 }, 1, 50_000))
  a.follow()
  b.follow(a.store)
  const tick = () => {
    shop.nowMs += 60_000
    shop.settle()
  }
  for (let count = 0; count < 12; count++) tick()
  expect([shop.runs.size, shop.records.list('jobs/').length]).toEqual([12, 2])
  for (let count = 0; count < 10; count++)
    a.store.put(namespaces, withMetadata(a.store.all(namespaces)[0]!, { name: `n${count}` }))
  tick()
  expect(claim(a.facts, a.store.all(pods).at(-1)!, false)).toContain('would exceed its 90909 bytes')
  expect(fits(a.facts, 'n1', 'job')).toBe(true)
})

test('old ticks count as run, unless the recorded ticks come from a wrong clock', () => {
  const ticks = Array.from({ length: 100 }, (_, index) => 1e6 + 60 * index)
  expect([isSpent(ticks, 60, 2e9), isSpent(ticks, 60, 60_000)]).toEqual([true, false])
  expect([withTick(ticks, 2e6, 2e9).length, withTick(ticks, 60, 60_000)]).toEqual([100, [60]])
})

test('main adopts the records of the first format', () => {
  const shop = new ToyShop()
  Object.assign(shop, { records: new Records(stored), serial: 100, nowMs: shop.nowMs + 60_000 })
  while (shop.nodes[1].reconcile());
  expect(shop.main.all(pods).map(({ status }) => status?.phase)).toEqual([undefined, 'Succeeded'])
  expect(shop.main.all(jobs)[0]!.status!.succeeded).toBe(1)
})

test.each([
  ['its predecessor is no longer fenced', 0, false],
  ['its own node is fenced', 1, true],
] as const)('a claim fails if meanwhile %s', (_, index, isFenced) => {
  const { shop, a, b, main } = settled()
  shop.setFence(a, true)
  main.deletePod(main.all(pods)[0]!, true)
  main.control()
  b.catchUp()
  const changes = claim(b.facts, main.all(pods)[0]!, false)
  shop.setFence(shop.nodes[index], isFenced)
  expect(typeof changes === 'string' || shop.commit(changes)).toBe(false)
})

test("of two concurrent claims for a CronJob's pods, the second fails", () => {
  const { shop, a, main } = settled()
  shop.nowMs += 60_000
  main.control()
  a.catchUp()
  const claimOf = () => claim(a.facts, main.all(pods).at(-1)!, false) as RecordChange[]
  shop.commit(claimOf())
  const ofFirstJob = claimOf()
  shop.nowMs += 60_000
  main.control()
  a.catchUp()
  expect([shop.commit(claimOf()), shop.commit(ofFirstJob)]).toEqual([true, false])
})

test('an adopted Job that main deletes does not come back', () => {
  const { shop, a, b, main } = settled()
  a.follow()
  b.isOn = false
  shop.nowMs += 60_000
  shop.settle()
  while (!main.all(jobs)[0] && b.reconcile());
  main.remove(jobs, main.all(jobs)[0]!)
  b.catchUp()
  while (b.reconcile());
  expect([main.all(jobs), shop.records.list('jobs/')]).toEqual([[], []])
})

test("a Job's running pod takes the place of main's pod that has not started", () => {
  const { shop, a, b, main } = settled()
  shop.nowMs += 60_000
  main.control()
  for (const node of shop.nodes) node.catchUp()
  a.follow()
  a.finishJobs = () => {}
  b.isOn = false
  shop.settle()
  while (b.reconcile());
  expect(main.all(pods).map(({ spec }) => spec!.nodeName)).toEqual(['a', 'a'])
})

test('a late adoption of a pod that never started does not replace the running pod', () => {
  expect([firstViolation(3856, 1), firstViolation(9920, 1)]).toEqual([undefined, undefined])
})
