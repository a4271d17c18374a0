import { afterEach, expect, test } from 'bun:test'
import { nodes, pods } from '../../../../api/schema/generated/resources.ts'
import { isReady } from '../../object/pod.ts'
import { SimulatedCluster } from '../../test/cluster.ts'
import { readyCondition } from '../../test/fake-worker.ts'

let cluster: SimulatedCluster
afterEach(() => cluster.stop())

test('the pods of a node that is not ready are marked once: what its worker says after that stays', async () => {
  cluster = await SimulatedCluster.start({ nodes: 1 })
  const { client, workers } = cluster
  const all = client.resource(pods, 'default')
  const pod = async () => await all.get('p')
  await all.create({ metadata: { name: 'p' }, spec: { containers: [{ name: 'main', image: 'a' }] } })
  await cluster.until('it is ready', async () => isReady(await pod()))
  workers.dead.add('node-0')
  const conditions = [{ ...readyCondition('False'), lastTransitionTime: '2026-01-02T00:00:00Z' }]
  await client.resource(nodes).patch('node-0', { status: { conditions } }, { type: 'merge' }, 'status')
  await cluster.until('it is marked', async () => !isReady(await pod()))
  await all.patch('p', { status: { conditions: [{ type: 'Ready', status: 'True' }] } }, { type: 'strategic' }, 'status')
  // Two changes of the node that the loop answers: when it answers the second, it is done with the first.
  for (const unschedulable of [true, false]) {
    await client.resource(nodes).patch('node-0', { spec: { unschedulable } }, { type: 'merge' })
    await cluster.until('the node was looked at', async () => {
      const { spec } = await client.resource(nodes).get('node-0')
      return (spec?.taints ?? []).some(({ key }) => key === 'node.kubernetes.io/unschedulable') === unschedulable
    })
  }
  expect(isReady(await pod())).toBe(true)
})
