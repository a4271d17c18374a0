import { afterEach, beforeEach, expect, test } from 'bun:test'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../local/test/memory-api.ts'
import { ApiError } from '../../object/api-error.ts'
import { poddisruptionbudgets, pods } from '../../schema/generated/resources.ts'
import type { PodDisruptionBudget } from '../../schema/generated/types/policy-v1.ts'

let memory: MemoryApi

beforeEach(async () => {
  memory = await openMemoryApi()
})
afterEach(() => closeMemoryApi(memory))

const allPods = () => memory.client.resource(pods, 'default')
const allBudgets = () => memory.client.resource(poddisruptionbudgets, 'default')

/** On a node, so that it stays until a worker has ended it. */
async function run(name: string, isReady: boolean, phase = 'Running'): Promise<void> {
  const containers = [{ name: 'c', image: 'i' }]
  const pod = await allPods().create({
    metadata: { name, labels: { app: 'web' } },
    spec: { nodeName: 'n', containers },
  })
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }]
  await allPods().updateStatus({ ...pod, status: { phase, conditions } })
}

async function guard(status: PodDisruptionBudget['status'], spec: PodDisruptionBudget['spec'] = {}): Promise<void> {
  const selector = { matchLabels: { app: 'web' } }
  const made = await allBudgets().create({ metadata: { name: 'b' }, spec: { minAvailable: 1, selector, ...spec } })
  await allBudgets().updateStatus({ ...made, status: { observedGeneration: 1, ...status! } })
}

const counts = (disruptionsAllowed: number, currentHealthy: number, desiredHealthy: number) => {
  return { disruptionsAllowed, currentHealthy, desiredHealthy, expectedPods: 2 }
}

/** `gone` for a pod that is on its way, or why it is not. */
async function evict(name: string, deleteOptions?: object): Promise<string> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name }, deleteOptions }
  try {
    await allPods().createSubresource(name, 'eviction', eviction)
  } catch (error) {
    if (error instanceof ApiError) return `${error.code} ${error.details?.causes?.[0]?.message ?? error.message}`
    throw error
  }
  return (await allPods().get(name)).metadata?.deletionTimestamp === undefined ? 'there' : 'gone'
}

const allowed = async () => (await allBudgets().get('b')).status?.disruptionsAllowed

test('an eviction takes one from the budget, and says on the pod what it was', async () => {
  await run('a', true)
  await run('b', true)
  await guard(counts(1, 2, 1))
  expect(await evict('a')).toBe('gone')
  expect((await allPods().get('a')).status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' }),
  )
  expect(await allowed()).toBe(0)
  expect(await evict('b')).toBe('429 The disruption budget b does not allow evicting pods currently')
})

test('a dry run asks the budget, and changes neither it nor the pod', async () => {
  await run('a', true)
  await guard(counts(1, 2, 1))
  expect(await evict('a', { dryRun: ['All'] })).toBe('there')
  expect((await allPods().get('a')).status?.conditions).toHaveLength(1)
  expect(await allowed()).toBe(1)
  await allBudgets().delete('b')
  await guard(counts(0, 1, 1))
  expect(await evict('a', { dryRun: ['All'] })).toBe(
    '429 The disruption budget b needs 1 healthy pods and has 1 currently',
  )
})

test('a pod that does not work goes while the others are enough, or always when its budget says so', async () => {
  for (const name of ['a', 'b', 'c']) await run(name, false)
  await guard(counts(0, 1, 1))
  expect(await evict('a')).toBe('gone')
  await allBudgets().delete('b')
  await guard(counts(0, 0, 1))
  expect(await evict('b')).toBe('429 The disruption budget b needs 1 healthy pods and has 0 currently')
  await allBudgets().delete('b')
  await guard(counts(0, 0, 1), { unhealthyPodEvictionPolicy: 'AlwaysAllow' })
  expect(await evict('b')).toBe('gone')
  await run('ready', true)
  expect(await evict('ready')).toStartWith('429 ')
})

test('a budget that was changed is asked only once its controller has counted anew', async () => {
  await run('a', true)
  await guard(counts(1, 2, 1))
  await allBudgets().patch('b', { spec: { minAvailable: 2 } }, { type: 'merge' })
  expect(await evict('a')).toBe('429 The disruption budget b is still being processed by the server.')
})

test('a pod that has not begun is in no budget', async () => {
  await run('a', false, 'Pending')
  await guard(counts(0, 0, 1))
  expect(await evict('a')).toBe('gone')
})
