import { afterEach, beforeEach, expect, test } from 'bun:test'
import { poddisruptionbudgets, pods } from '../../../../../api/schema/generated/resources.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { awaitBudgets } from './pods.ts'

const claim = { namespace: 'default', name: 'data-0' }
const { signal } = new AbortController()
let cluster: SimulatedCluster

/** The member db-1 is down, because its node does not run. */
beforeEach(async () => {
  cluster = await SimulatedCluster.start({ nodes: 2 })
  cluster.workers.dead.add('node-1')
  const labels = { app: 'db' }
  for (const index of [0, 1]) {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: `data-${index}` } }]
    const spec = { nodeName: `node-${index}`, volumes, containers: [{ name: 'main', image: 'db' }] }
    await cluster.client.resource(pods, 'default').create({ metadata: { name: `db-${index}`, labels }, spec })
  }
})
afterEach(() => cluster.stop())

async function addBudget(minAvailable: number): Promise<void> {
  const budgets = cluster.client.resource(poddisruptionbudgets, 'default')
  await budgets.create({ metadata: { name: 'db' }, spec: { minAvailable, selector: { matchLabels: { app: 'db' } } } })
  await cluster.until('it is counted', async () => {
    const { status } = await budgets.get('db')
    return status?.currentHealthy === 1 && status.expectedPods === 2
  })
}

test.each([1, 2])('with minAvailable %d, a conversion waits until the other member is back', async (minAvailable) => {
  await addBudget(minAvailable)
  const steps = new Set<string>()
  const progress = (step: string) => {
    steps.add(step)
    cluster.workers.revive('node-1')
  }
  await awaitBudgets(cluster.client, claim, progress, signal)
  expect([...steps]).toEqual(['waiting for the PodDisruptionBudget db'])
})

test('a member that stays down cancels the conversion, except that of its own PVC', async () => {
  await addBudget(1)
  const wait = (name: string) => awaitBudgets(cluster.client, { ...claim, name }, () => {}, signal, 0)
  expect(await messageOf(wait('data-0'))).toContain('PodDisruptionBudget db allows no disruption')
  await wait('data-1')
})
