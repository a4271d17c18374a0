import { expect, test } from 'bun:test'
import { services } from '../../../../api/schema/generated/resources.ts'
import { failureOf } from '../../../../test/lab/failure.ts'
import { SimulatedCluster } from '../../../control/test/cluster.ts'
import { addPool, listPools, removePool } from './admin.ts'
import type { AnnouncedAddresses } from './announce/announced-addresses.ts'
import { advertisementsRef, poolsRef } from './controller/kinds.ts'

test('a pool in use is removed only by force, and with its advertisement', async () => {
  const cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const name = 'shop'
  const pools = async () => (await client.resource(poolsRef).list()).items
  try {
    expect(String(await failureOf(removePool(client, { name })))).toContain('no pool is named shop')
    await addPool(client, { name, addresses: ['192.168.1.240/30'] })
    await client
      .resource(services, 'default')
      .create({ metadata: { name }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } })
    await cluster.until('assigned', async () => (await pools())[0]?.status?.assignedIPv4 === 1)
    const announced = { plan: { addresses: [] }, api: [] } as unknown as AnnouncedAddresses
    expect((await listPools(client, announced)).pools[0]!.fault).toStartWith('192.168.1.240 is not announced')
    expect(String(await failureOf(removePool(client, { name })))).toContain('--force')
    await removePool(client, { name, force: true })
    expect([await pools(), (await client.resource(advertisementsRef).list()).items]).toEqual([[], []])
  } finally {
    await cluster.stop()
  }
})
