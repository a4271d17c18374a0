import { expect, setDefaultTimeout, test } from 'bun:test'
import { resourceQuota } from '../../../../../api/admission/quota/resource-quota.ts'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { deployments, resourcequotas, secrets } from '../../../../../api/schema/generated/resources.ts'
import { encodeTransaction } from '../../../../../mesh/store/operation.ts'
import { holdsSecret } from '../../../../cluster/write-kinds.ts'
import { maxJournalMarks } from './fold.ts'
import { journalMarkKey, markChange } from './marks.ts'
import { createMap, dataOf, deployment, pass, patchMap, put, TwoSides } from './test/two-sides.ts'

setDefaultTimeout(60_000)

/** 256 kbit/s without compression and a round trip of 600 ms, in virtual time. */
function slowDown(sides: TwoSides): void {
  let freeAtMs = 0
  sides.line = async (transaction, commit) => {
    freeAtMs = Math.max(freeAtMs, sides.time.nowMs()) + encodeTransaction(transaction).length / 32
    await pass(freeAtMs - sides.time.nowMs() + 600)
    return await commit()
  }
}

test('100 objects merge within a virtual minute on a slow line', async () => {
  await using sides = await TwoSides.start()
  const site = await sides.open()
  for (let at = 0; at < 100; at++) await site.client.resource(deployments, 'shop').create(deployment(`web-${at}`, 1))
  slowDown(sides)
  await sides.merge(site)
  expect(await sides.keys('registry/apps/deployments/')).toHaveLength(100)
  expect(await sides.keys('branch/')).toEqual(['merged/journal-1'])
  expect(sides.time.monotonicMs()).toBeLessThan(60_000)
})

test('a quota holds exactly the objects that exceed it', async () => {
  await using sides = await TwoSides.start()
  const site = await sides.open()
  for (let at = 0; at < 30; at++) await createMap(site, `map-${at}`)
  const [quotas, hard] = [sides.client.resource(resourcequotas, 'shop'), { configmaps: '28' }]
  const quota = await quotas.create({ metadata: { name: 'maps' }, spec: { hard } })
  await quotas.updateStatus({ ...quota, status: { hard, used: { configmaps: '0' } } })
  sides.api.registry.admission.add(resourceQuota(sides.api.registry))
  slowDown(sides)
  await sides.merge(site)
  expect(await sides.keys('registry/core/configmaps/')).toHaveLength(28)
  expect((await sides.conflicts()).map(({ message }) => message.includes('exceeded quota'))).toEqual([true, true])
})

test.each([10, 1_040_000])(
  'a Conflict keeps all versions of a Secret of %d bytes, and is not compressed',
  async (size) => {
    await using sides = await TwoSides.start()
    const [base, ours, theirs] = [1, 2, 3].map((byte) => ({
      metadata: { name: 'key' },
      data: { key: Buffer.alloc(size, byte).toString('base64') },
    }))
    await sides.client.resource(secrets, 'shop').create(base!)
    const site = await sides.open()
    await site.client.resource(secrets, 'shop').update(ours!)
    await sides.client.resource(secrets, 'shop').update(theirs!)
    sides.line = (transaction, commit) => {
      expect(holdsSecret(encodeTransaction(transaction))).toBe(true)
      return commit()
    }
    await sides.merge(site)
    expect(await sides.conflicts()).toMatchObject([{ base, site: { object: ours }, main: { object: theirs } }])
  },
)

test('two changes that are too large together are held', async () => {
  await using sides = await TwoSides.start()
  await createMap(sides, 'prices')
  const site = await sides.open()
  await patchMap(site, 'prices', { tea: '"'.repeat(400_000) })
  await patchMap(sides, 'prices', { cake: '"'.repeat(400_000) })
  await sides.merge(site)
  expect(await sides.reasons()).toEqual(['prices: Rejected'])
})

test.each([
  [2, []],
  [Infinity, ['prices: Rejected']],
])('a webhook that times out %p times leaves the Conflicts %p', async (failures, reasons) => {
  await using sides = await TwoSides.start()
  const site = await sides.open()
  await createMap(site, 'prices')
  let calls = 0
  const validate = async () => {
    if (calls++ >= failures) return
    await pass(30_000)
    throw new ApiError(500, 'InternalError', 'failed calling webhook')
  }
  sides.api.registry.admission.add({ name: 'webhook', validate })
  await sides.merge(site)
  expect(await sides.reasons()).toEqual(reasons)
  expect(sides.longestSilenceMs).toBeLessThan(10_000)
})

test.each([
  [3, []],
  [Infinity, ['prices: Rejected']],
])('an object that main changes during %p commits leaves the Conflicts %p', async (races, reasons) => {
  await using sides = await TwoSides.start()
  await createMap(sides, 'prices')
  const site = await sides.open()
  await patchMap(site, 'prices', { tea: '2' })
  let count = 0
  sides.line = async (_, commit) => {
    if (count < races) await patchMap(sides, 'prices', { count: String(++count) })
    return await commit()
  }
  await sides.merge(site)
  expect(await sides.reasons()).toEqual(reasons)
  expect((await dataOf(sides, 'prices')).count).toBe(String(count))
})

test.each(['folded', 'stopped'])('a delayed commit does nothing after another node merged and %s', async (end) => {
  await using sides = await TwoSides.start()
  const site = await sides.open()
  await createMap(site, 'prices')
  const { line } = sides
  sides.line = async (_, commit) => {
    sides.line = end === 'folded' ? line : (_, commit) => commit().then(() => Promise.reject(new Error('stopped')))
    await Promise.allSettled([sides.merge(site)])
    sides.line = line
    await put(sides.store, 'registry/core/configmaps/shop/prices', null)
    return await commit()
  }
  await sides.merge(site)
  expect(await sides.keys('registry/core/configmaps/')).toEqual([])
})

test('marks are bounded, and a journal whose mark was dropped is held instead of applied again', async () => {
  await using sides = await TwoSides.start()
  await createMap(sides, 'prices', { tea: '1' })
  const old = await sides.open()
  await patchMap(old, 'prices', { tea: '2' })
  await sides.merge(old)
  for (let at = 1; at < maxJournalMarks; at++) {
    const { key, value } = markChange(journalMarkKey(`other-${at}`), { upTo: at, primary: 'primary' })
    await put(sides.store, key, value)
  }
  const recent = await sides.open()
  await patchMap(recent, 'prices', { tea: '1' })
  await sides.merge(recent)
  expect(await sides.keys(journalMarkKey(''))).toHaveLength(maxJournalMarks)
  await sides.merge(old)
  expect([await dataOf(sides, 'prices'), await sides.reasons()]).toEqual([{ tea: '1' }, ['prices: Rejected']])
})
