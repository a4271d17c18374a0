import { afterEach, beforeEach, expect, test } from 'bun:test'
import { jobs, pods } from '../../api/schema/generated/resources.ts'
import type { Job } from '../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { SimulatedCluster } from './test/cluster.ts'
import type { Fate } from './test/fake-worker.ts'

let cluster: SimulatedCluster
let fate: (index: string) => Fate
beforeEach(async () => {
  const indexOf = (pod: Pod) => pod.metadata?.annotations?.['batch.kubernetes.io/job-completion-index'] ?? ''
  cluster = await SimulatedCluster.start({ fateOf: (pod) => fate(indexOf(pod)) })
})
afterEach(() => cluster.stop())

const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'a' }] } }
const shared: NonNullable<Job['spec']> = { completionMode: 'Indexed', parallelism: 2, completions: 4, template }

async function end(spec: Partial<Job['spec']>, end: 'Complete' | 'Failed'): Promise<Job['status']> {
  await cluster.client.resource(jobs, 'default').create({ metadata: { name: 'j' }, spec: { ...shared, ...spec } })
  const status = async () => (await cluster.client.resource(jobs, 'default').get('j')).status
  await cluster.until(`it is ${end}`, async () => {
    return (
      (await status())?.conditions?.some((condition) => condition.type === end && condition.status === 'True') ?? false
    )
  })
  await cluster.until('its pods are free', async () => {
    const { items } = await cluster.client.resource(pods, 'default').list()
    return items.every(({ metadata }) => !metadata?.finalizers)
  })
  return await status()
}

test('all indexes run though one of them fails', async () => {
  fate = (index) => (index === '1' ? 'fail' : 'succeed')
  const status = await end({ backoffLimitPerIndex: 0 }, 'Failed')
  expect(status).toMatchObject({ completedIndexes: '0,2,3', failedIndexes: '1', succeeded: 3, failed: 1 })
  expect(status?.conditions?.at(-1)?.reason).toBe('FailedIndexes')
})

test('too many failed indexes end the job', async () => {
  fate = (index) => (index === '0' ? 'run' : 'fail')
  const status = await end({ backoffLimitPerIndex: 0, maxFailedIndexes: 1 }, 'Failed')
  expect(status?.conditions?.at(-1)?.reason).toBe('MaxFailedIndexesExceeded')
  expect(status?.active ?? 0).toBe(0)
})

test('an exit code fails the job at once', async () => {
  fate = () => 'fail'
  const rule = { action: 'FailJob', onExitCodes: { operator: 'In', values: [1] } }
  const status = await end({ podFailurePolicy: { rules: [rule] } }, 'Failed')
  expect(status?.conditions?.at(-1)?.reason).toBe('PodFailurePolicy')
})

test('the leader succeeds: the others need not', async () => {
  fate = (index) => (index === '0' ? 'succeed' : 'run')
  const status = await end({ successPolicy: { rules: [{ succeededIndexes: '0' }] } }, 'Complete')
  expect(status).toMatchObject({ completedIndexes: '0', succeeded: 1 })
  expect(status?.failed ?? 0).toBe(0)
  expect(status?.conditions?.at(-1)?.reason).toBe('SuccessPolicy')
  const { items } = await cluster.client.resource(pods, 'default').list()
  expect(items.map(({ status }) => status?.phase)).toEqual(['Succeeded'])
})
