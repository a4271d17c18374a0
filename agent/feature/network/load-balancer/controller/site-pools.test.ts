import { afterAll, beforeAll, expect, test } from 'bun:test'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { configmaps, namespaces, nodes, services } from '../../../../../api/schema/generated/resources.ts'
import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { addNodes, fakeNode } from '../../../../control/test/fake-worker.ts'
import { networksAnnotation, planName, readPlan } from '../../../../network/ownership/announcement-plan.ts'
import { statusAddresses } from '../../../../network/ownership/claims.ts'
import { permitKey, servicePermit } from '../../../../network/ownership/node-permits.ts'
import { reportAnnotation, reportOf } from '../../../../network/ownership/node-report.ts'
import { PortOwners } from '../../../../network/ownership/port-owners.ts'
import { addPool } from '../admin.ts'

/** Each name is a node, its site, and a namespace that is bound to the site. */
const hosts = {
  north: '192.168.1.2',
  south: '192.168.1.2',
  kiosk: '192.168.1.2',
  west: '192.168.1.240',
  office: '10.0.0.2',
}
let cluster: SimulatedCluster

beforeAll(async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  for (const [name, address] of Object.entries(hosts)) {
    const labels = { [siteLabel]: name, ...(name === 'kiosk' && { [edgeLabel]: 'true' }) }
    const annotations = {
      [reportAnnotation]: JSON.stringify({ addresses: [address] }),
      [networksAnnotation]: address.replace(/\d+$/, '0/24'),
    }
    await addNodes(cluster.client, [{ ...fakeNode(name), metadata: { name, labels, annotations } }])
    await cluster.client.resource(namespaces).create({ metadata: { name, labels } })
    await create(name)
  }
})
afterAll(() => cluster.stop())

const create = (namespace: string, name = 'till') =>
  cluster.client
    .resource(services, namespace)
    .create({ metadata: { name }, spec: { type: 'LoadBalancer', ports: [{ port: 8080 }] } })

async function have(expected: Record<string, string>, name = 'till'): Promise<void> {
  for (const [namespace, state] of Object.entries(expected))
    await cluster.until(`${namespace}: ${state}`, async () => {
      const service = await cluster.client.resource(services, namespace).get(name)
      const problem = service.status?.conditions?.find(({ status }) => status === 'False')
      return (problem?.reason ?? statusAddresses(service).join()) === state
    })
}

/** The namespaces to whose Services the node's rules forward the address. */
async function forwardedOn(name: string, address: string): Promise<string[]> {
  const { client } = cluster
  const [all, spaces] = [
    (await client.resource(services).list()).items,
    (await client.resource(namespaces).list()).items,
  ]
  const owners = new PortOwners({
    services: all,
    nodes: (await client.resource(nodes).list()).items,
    namespace: (wanted) => spaces.find((one) => nameOf(one) === wanted),
    serviceRanges: [],
    apiAddresses: [],
    own: { name, report: reportOf(await client.resource(nodes).get(name)) },
  })
  return all
    .filter((one) => statusAddresses(one).includes(address))
    .filter((one) => !servicePermit(owners, one, name).refused.has(permitKey(address, 'TCP', 8080)))
    .map(namespaceOf)
}

test('sites use the same port at the same node address, but a port has one owner within a site', async () => {
  await have(hosts)
  await create('north', 'twin')
  await have({ north: 'PortInUse' }, 'twin')
  await cluster.client.resource(services, 'north').delete('twin')
  for (const name of ['north', 'south', 'kiosk']) expect(await forwardedOn(name, '192.168.1.2')).toEqual([name])
  expect(await forwardedOn('office', '192.168.1.2')).toEqual([])
})

test("sites have equal pools, and get no address of another site's network", async () => {
  const { client } = cluster
  const addresses = ['192.168.1.240/30']
  // Creation times have whole seconds.
  await Bun.sleep(1000)
  await addPool(client, { name: 'office', addresses: ['10.0.0.240/30'] })
  for (const site of ['north', 'south']) await addPool(client, { name: site, addresses, site })
  await expect(addPool(client, { name: 'all', addresses })).rejects.toThrow('overlaps')
  await expect(addPool(client, { name: 'again', addresses, site: 'north' })).rejects.toThrow('overlaps')
  await expect(addPool(client, { name: 'typo', addresses, site: 'typo' })).rejects.toThrow('no node is in')
  const inShop = '192.168.1.240,192.168.1.2'
  await have({ ...hosts, north: inShop, south: inShop, office: '10.0.0.240,10.0.0.2' })
  for (const name of ['north', 'south', 'west']) expect(await forwardedOn(name, '192.168.1.240')).toEqual([name])
  const plan = readPlan(await client.resource(configmaps, 'kube-system').get(planName))
  expect(plan.addresses).toHaveLength(3)
  for (const { pool, group } of plan.addresses) expect(plan.groups[group]).toMatchObject([{ node: pool }])
})
