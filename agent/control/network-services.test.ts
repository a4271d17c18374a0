import { afterEach, beforeEach, expect, test } from 'bun:test'
import { isReason } from '../../api/object/api-error.ts'
import { endpoints, endpointslices, nodes, servicecidrs, services } from '../../api/schema/generated/resources.ts'
import type { NodeAddress } from '../../api/schema/generated/types/core-v1.ts'
import { portAnnotations } from '../network/ownership/agent-ports.ts'
import { SimulatedCluster } from './test/cluster.ts'

let cluster: SimulatedCluster
beforeEach(async () => {
  cluster = await SimulatedCluster.start()
})
afterEach(() => cluster.stop())

async function place(name: string, addresses: NodeAddress[], apiPort?: number): Promise<void> {
  const resource = cluster.client.resource(nodes)
  if (apiPort !== undefined) {
    const annotations = portAnnotations({ api: apiPort, dns: 28453 })
    await resource.patch(name, { metadata: { annotations } }, { type: 'merge' })
  }
  const node = await resource.get(name)
  await resource.updateStatus({ ...node, status: { ...node.status, addresses } })
}

test('the service kubernetes has the API of each node as endpoints, and follows them', async () => {
  const { client } = cluster
  await client.resource(services, 'default').create({
    metadata: { name: 'kubernetes' },
    spec: { ports: [{ name: 'https', port: 443 }] },
  })
  const inner = (address: string): NodeAddress[] => [{ type: 'InternalIP', address }]
  await place('node-0', inner('10.44.0.1'), 28443)
  await place('node-1', inner('10.44.0.2'), 28443)
  // Of an earlier release: its API answers nobody at that address.
  await place('node-2', inner('10.44.0.3'))
  const ofEndpoints = async () => {
    const { items } = await client.resource(endpoints, 'default').list()
    return items
      .flatMap(({ subsets = [] }) => subsets)
      .map(({ addresses, ports }) => `${addresses?.map(({ ip }) => ip)}:${ports?.[0]?.port}`)
  }
  const ofSlices = async () => {
    const { items } = await client
      .resource(endpointslices, 'default')
      .list({ labelSelector: 'kubernetes.io/service-name=kubernetes' })
    return items.map((slice) => `${slice.endpoints?.flatMap((one) => one.addresses)}:${slice.ports?.[0]?.port}`).sort()
  }
  const become = (...expected: string[]) =>
    cluster.until(`${expected}`, async () =>
      [await ofEndpoints(), await ofSlices()].every((found) => Bun.deepEquals(found, expected)),
    )
  await become('10.44.0.1,10.44.0.2:28443')
  await place('node-2', inner('10.44.0.3'), 40001)
  await become('10.44.0.1,10.44.0.2:28443', '10.44.0.3:40001')
  await client.resource(nodes).delete('node-0')
  await become('10.44.0.2:28443', '10.44.0.3:40001')
  await client.resource(endpoints, 'default').delete('kubernetes')
  await client.resource(nodes).delete('node-2')
  await become('10.44.0.2:28443')
}, 120_000)

test("a load balancer's addresses are those that clients reach, and it lets go of services from elsewhere", async () => {
  const { client } = cluster
  const mesh = { type: 'InternalIP', address: '10.44.0.1' }
  await place('node-0', [mesh, { type: 'InternalIP', address: '192.168.1.7' }])
  await place('node-1', [mesh, { type: 'ExternalIP', address: '192.0.2.1' }])
  await place('node-2', [mesh])
  const all = client.resource(services, 'default')
  await all.create({
    metadata: { name: 'lb', finalizers: ['service.kubernetes.io/load-balancer-cleanup'] },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  const ingress = async () => (await all.get('lb')).status?.loadBalancer?.ingress?.map(({ ip }) => ip)
  const expected = ['10.44.0.1', '192.0.2.1', '192.168.1.7']
  await cluster.until('it has them', async () => Bun.deepEquals(await ingress(), expected))
  const ask = (loadBalancerIP: string) => all.patch('lb', { spec: { loadBalancerIP } }, { type: 'merge' })
  await ask('192.168.1.7')
  await cluster.until('it has the one', async () => Bun.deepEquals(await ingress(), ['192.168.1.7']))
  await ask('198.51.100.1')
  await cluster.until('it has what there is', async () => Bun.deepEquals(await ingress(), expected))
  await all.delete('lb')
  await cluster.until('it is gone', async () => (await all.list()).items.length === 0)
  expect((await all.list()).items).toEqual([])
}, 120_000)

test('services have addresses of further ranges too, which go when no service needs them', async () => {
  const { client } = cluster
  const ranges = client.resource(servicecidrs)
  const inDefault = client.resource(services, 'default')
  const web = { metadata: { name: 'web' }, spec: { clusterIP: '10.60.0.7', ports: [{ port: 80 }] } }
  const refusal = await inDefault.create(web).catch((error: unknown) => error)
  expect(isReason(refusal, 'Invalid')).toBe(true)
  const isReady = (name: string, wanted: string) =>
    cluster.until(`${name} is ${wanted}`, async () => {
      const { status } = await ranges.get(name)
      return status?.conditions?.[0]?.status === wanted
    })
  await ranges.create({ metadata: { name: 'more' }, spec: { cidrs: ['10.60.0.0/24'] } })
  await isReady('more', 'True')
  await inDefault.create(web)
  await ranges.delete('more')
  await isReady('more', 'False')
  const next = await inDefault.create({ ...web, metadata: { name: 'next' }, spec: { ports: [{ port: 80 }] } })
  expect(next.spec!.clusterIP).toStartWith('10.43.')
  await inDefault.delete('web')
  await cluster.until('the range is gone', async () => (await ranges.list()).items.length === 0)
}, 120_000)
