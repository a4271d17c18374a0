import { afterAll, beforeAll, expect, test } from 'bun:test'
import {
  configmaps,
  customresourcedefinitions,
  deployments,
  events,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import type { ServiceSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { addNodes, fakeNode } from '../../../../control/test/fake-worker.ts'
import { planName } from '../../../../network/ownership/announcement-plan.ts'
import { crds as poolCrds } from './crds.ts'
import { advertisementsRef, poolsRef } from './kinds.ts'

let cluster: SimulatedCluster
beforeAll(async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
})
afterAll(() => cluster.stop())

const all = () => cluster.client.resource(services, 'default')
const pools = () => cluster.client.resource(poolsRef, 'kube-system')
const create = (name: string, spec: ServiceSpec = {}) =>
  all().create({ metadata: { name }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec } })
const stateOf = async (name: string) => {
  const { status } = await all().get(name)
  return `${status?.loadBalancer?.ingress?.[0]?.ip ?? 'none'} ${status?.conditions?.[0]?.reason ?? ''}`.trim()
}
const becomes = (name: string, state: string) =>
  cluster.until(`${name}: ${state}`, async () => (await stateOf(name)) === state)
const isTold = (text: string) =>
  cluster.until(text, async () =>
    (await cluster.client.resource(events).list()).items.some(({ message }) => message?.includes(text)),
  )

test('services get addresses once there is a pool; what is wrong with one is told, and holds up no other', async () => {
  const { client } = cluster
  await create('outside', { loadBalancerIP: '192.168.2.1' })
  await create('foreign', { loadBalancerClass: 'example.com/other' })
  await create('web')
  for (const definition of poolCrds) await client.resource(customresourcedefinitions).create(definition)
  await cluster.until('served', () =>
    Promise.all([pools().list(), client.resource(advertisementsRef).list()]).then(Boolean, () => false),
  )
  await pools().create({ metadata: { name: 'shop' }, spec: { addresses: ['192.168.1.240/30'] } })
  await becomes('web', '192.168.1.240 NotAnnounced')
  await becomes('outside', 'none AllocationFailed')
  await isTold('192.168.2.1 is outside every pool')
  await cluster.until('counted', async () => (await pools().get('shop')).status?.availableIPv4 === 3)
  expect(await stateOf('foreign')).toBe('none')
})

test('addresses outlast a slip in the pool, and a leader of an earlier release', async () => {
  await create('second')
  await becomes('second', '192.168.1.241 NotAnnounced')
  await all().patch('web', { spec: { type: 'ClusterIP' } }, { type: 'merge' })
  await becomes('web', 'none')
  await pools().patch('shop', { spec: { addresses: ['192.168.1.240-250'] } }, { type: 'merge' })
  await isTold('"192.168.1.240-250" is not a range')
  await cluster.control.stop()
  await all().updateStatus({ ...(await all().get('second')), status: {} })
  await cluster.changeLeader()
  await becomes('second', '192.168.1.241 NotAnnounced')
})

test('MetalLB itself, once installed, has the services with the addresses that they had', async () => {
  const { client } = cluster
  const spec = { ...poolCrds[0]!.spec, names: { kind: 'BGPPeer', plural: 'bgppeers' } }
  await client.resource(customresourcedefinitions).create({ metadata: { name: 'bgppeers.metallb.io' }, spec })
  const labels = { app: 'metallb', component: 'controller' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'controller', image: 'metallb' }] } }
  const deployment = { metadata: { name: 'controller', labels }, spec: { selector: { matchLabels: labels }, template } }
  // That of a tenant stays to the end, and counts for nothing.
  await client.resource(deployments, 'default').create(deployment)
  const installed = client.resource(deployments, 'kube-system')
  await installed.create(deployment)
  await becomes('second', '192.168.1.241')
  await cluster.until('nothing is announced', () =>
    client
      .resource(configmaps, 'kube-system')
      .get(planName)
      .then(() => false, Boolean),
  )
  await pools().patch('shop', { spec: { addresses: ['192.168.1.240/30'] } }, { type: 'merge' })
  await installed.delete('controller')
  await becomes('second', '192.168.1.241 NotAnnounced')
})

test("the first pool adds to the nodes' addresses of a Service, until the Service names the pool", async () => {
  const addressesAre = (name: string, text: string) =>
    cluster.until(
      `${name}: ${text}`,
      async () => (await all().get(name)).status?.loadBalancer?.ingress?.map(({ ip }) => ip).join(' ') === text,
    )
  for (const name of ['second', 'outside']) await all().delete(name)
  await pools().delete('shop')
  const node = fakeNode('n1')
  node.metadata!.annotations = { 'skein.local/host': JSON.stringify({ addresses: ['192.168.1.2'] }) }
  await addNodes(cluster.client, [node])
  await create('old')
  await addressesAre('old', '192.168.1.2')
  // Creation times have whole seconds.
  await Bun.sleep(1000)
  await pools().create({ metadata: { name: 'shop' }, spec: { addresses: ['192.168.1.240/30'] } })
  await addressesAre('old', '192.168.1.240 192.168.1.2')
  await create('new', { ports: [{ port: 81 }] })
  await addressesAre('new', '192.168.1.241')
  await addressesAre('old', '192.168.1.240 192.168.1.2')
  await all().patch('old', { metadata: { annotations: { 'metallb.io/address-pool': 'shop' } } }, { type: 'merge' })
  await addressesAre('old', '192.168.1.240')
})
