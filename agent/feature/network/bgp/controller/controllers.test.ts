import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { clusterrolebindings, deployments, secrets } from '../../../../../api/schema/generated/resources.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { bgpAdvertisementsRef, enablePools } from '../../load-balancer/index.ts'
import { addPeer, enableBgp, removePeer } from '../admin.ts'
import { bgpCrds } from '../declared-crds.ts'
import { communitiesRef, peersRef, type WithConditions } from '../model/kinds.ts'
import { planName, readBgpPlan } from '../model/plan.ts'
import { controllers } from './controllers.ts'

const namespace = 'metallb-system'
const router = { name: 'router', address: '192.168.1.1', asn: 64512, peerAsn: 64513 }
let cluster: SimulatedCluster

const sources = () => ({ client: cluster.client })
const plan = async () =>
  readBgpPlan(
    (await cluster.client.resource(secrets, 'kube-system').list({ fieldSelector: `metadata.name=${planName}` }))
      .items[0],
  )!
const says = (ref: ResourceRef<WithConditions>, name: string, text: string, where = namespace) =>
  cluster.until(text, async () =>
    JSON.stringify((await cluster.client.resource(ref, where).get(name)).status ?? {}).includes(text),
  )

beforeAll(async () => {
  cluster = await SimulatedCluster.start({ nodes: 2, featureControllers: controllers })
}, 60_000)
afterAll(() => cluster.stop())

test('a peer that MetalLB has left gets no session until BGP is enabled', async () => {
  await enablePools(cluster.client, bgpCrds)
  await cluster.client
    .resource(peersRef, namespace)
    .create({ metadata: { name: 'left' }, spec: { myASN: 1, peerASN: 2, peerAddress: '192.168.1.3' } })
  await says(peersRef, 'left', 'Accepted')
  expect(await plan()).toMatchObject({
    peers: [],
    problems: [{ message: expect.stringContaining('skein bgp enable') }],
  })
  expect(await addPeer(sources(), router).catch(String)).toContain('the existing BGP peers (left)')
  await enableBgp(sources())
  await cluster.until('the peer is planned', async () => (await plan()).peers.length === 1)
  await removePeer(sources(), 'left')
}, 60_000)

test('an advertisement waits for the Community that it names', async () => {
  await addPeer(sources(), { ...router, password: 'hunter2', communities: ['backup'] })
  await says(bgpAdvertisementsRef, 'router', 'no Community defines')
  expect((await plan()).advertisements).toEqual([])
  await cluster.client
    .resource(communitiesRef, namespace)
    .create({ metadata: { name: 'names' }, spec: { communities: [{ name: 'backup', value: '1:2' }] } })
  await says(bgpAdvertisementsRef, 'router', '"True"')
  expect((await plan()).advertisements[0]!.communities).toEqual([[1, 2]])
})

test("a tenant's peer and a second peer for the same router get no session", async () => {
  await cluster.client
    .resource(peersRef, 'default')
    .create({ metadata: { name: 'own' }, spec: { myASN: 1, peerASN: 2, peerAddress: '192.168.1.2' } })
  await addPeer(sources(), { ...router, name: 'twin' })
  await says(peersRef, 'own', 'objects in this namespace are ignored', 'default')
  await says(peersRef, 'twin', 'the BGPPeer router already connects')
  expect((await plan()).peers.map(({ nodes }) => nodes.length)).toEqual([2, 0])
})

test('a peer keeps its last valid settings, also under the next leader', async () => {
  await cluster.client.resource(secrets, namespace).delete('bgp-router')
  await cluster.changeLeader()
  await says(peersRef, 'router', 'its last valid settings stay in use')
  expect((await plan()).peers[0]!.password).toBe('hunter2')
})

test('objects that do not fit into the plan say so, displace nothing, and start once there is room', async () => {
  const advertisements = cluster.client.resource(bgpAdvertisementsRef, namespace)
  const specOf = (kilobytes: number) => ({ peers: Array(kilobytes * 111).fill('router') })
  await advertisements.create({ metadata: { name: 'huge' }, spec: specOf(70) })
  await says(bgpAdvertisementsRef, 'huge', 'at most 64 kB')
  for (let at = 10; at < 28; at++) await advertisements.create({ metadata: { name: `a${at}` }, spec: specOf(62) })
  await says(bgpAdvertisementsRef, 'a27', 'limited to 900 kB')
  const before = await plan()
  await advertisements.patch('router', { spec: specOf(62) }, { type: 'merge' })
  await says(bgpAdvertisementsRef, 'router', 'its last valid settings stay in use')
  expect({ ...(await plan()), problems: [] }).toEqual({ ...before, problems: [] })
  await advertisements.delete('a10')
  await cluster.until('another one fits', async () => (await plan()).problems.length === before.problems.length)
}, 60_000)

test('MetalLB itself takes over, also from a namespace of its own', async () => {
  const labels = { app: 'metallb', component: 'controller' }
  const template = {
    metadata: { labels },
    spec: { serviceAccountName: 'metallb', containers: [{ name: 'controller', image: 'metallb' }] },
  }
  await cluster.client
    .resource(deployments, 'default')
    .create({ metadata: { name: 'controller', labels }, spec: { selector: { matchLabels: labels }, template } })
  await enableBgp(sources())
  await cluster.client.resource(clusterrolebindings).create({
    metadata: { name: 'metallb:controller' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'metallb:controller' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'default', name: 'metallb' }],
  })
  await cluster.until('no plan', async () => (await plan()).peers.length === 0)
  expect(await enableBgp(sources()).catch(String)).toContain('MetalLB is installed')
})
