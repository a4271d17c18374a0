import { afterAll, beforeAll, expect, test } from 'bun:test'
import {
  deviceclasses,
  devicetaintrules,
  pods,
  resourceclaims,
  resourceclaimtemplates,
  resourcequotas,
  resourceslices,
} from '../../api/schema/generated/resources.ts'
import type { PodSpec } from '../../api/schema/generated/types/core-v1.ts'
import type { Device } from '../../api/schema/generated/types/resource-v1.ts'
import { podClaimNames } from '../../api/schema/resource-claims.ts'
import { nameOf } from './object/meta.ts'
import { podCondition } from './object/pod.ts'
import { SimulatedCluster } from './test/cluster.ts'

let cluster: SimulatedCluster
beforeAll(async () => {
  cluster = await SimulatedCluster.start()
})
afterAll(() => cluster.stop())

const allPods = () => cluster.client.resource(pods, 'default')
const claims = () => cluster.client.resource(resourceclaims, 'default')
const asking = (deviceClassName: string) => ({ devices: { requests: [{ name: 'one', exactly: { deviceClassName } }] } })

/** A driver on node-1, and a slice, a class and a template of its name. */
async function offer(name: string, devices: Device[]): Promise<void> {
  const { client } = cluster
  const metadata = { name }
  const pool = { name, generation: 1, resourceSliceCount: 1 }
  const selectors = [{ cel: { expression: `device.driver == '${name}'` } }]
  await client.resource(resourceslices).create({ metadata, spec: { driver: name, nodeName: 'node-1', pool, devices } })
  await client
    .resource(deviceclasses)
    .create({ metadata, spec: { selectors, extendedResourceName: `example.com/${name}` } })
  await client.resource(resourceclaimtemplates, 'default').create({ metadata, spec: { spec: asking(name) } })
}

const create = (name: string, spec: Partial<PodSpec>) =>
  allPods().create({ metadata: { name }, spec: { containers: [{ name: 'main', image: 'i' }], ...spec } })
const byTemplate = (resourceClaimTemplateName: string) => ({
  resourceClaims: [{ name: 'own', resourceClaimTemplateName }],
})
const bound = (name: string) =>
  cluster.until(`${name} is bound`, async () => (await allPods().get(name)).spec!.nodeName === 'node-1')
const claimOf = async (pod: string) => claims().get(podClaimNames(await allPods().get(pod))[0]!)
const devicesOf = async (pod: string) =>
  (await claimOf(pod)).status?.allocation?.devices?.results?.map(({ device }) => device) ?? []

test('pods that come at once get a device each; the next has the one that becomes free, also under another leader', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  await offer(
    'gpu',
    names.map((name) => ({ name })),
  )
  await Promise.all(names.map((name) => create(name, byTemplate('gpu'))))
  for (const name of names) await bound(name)
  const given = await Promise.all(names.map(devicesOf))
  expect(given.flat().sort()).toEqual(names)
  await cluster.changeLeader()
  await create('late', byTemplate('gpu'))
  await cluster.until('it waits', async () =>
    /cannot allocate all claims/.test(podCondition(await allPods().get('late'), 'PodScheduled')?.message ?? ''),
  )
  await allPods().delete('c', { gracePeriodSeconds: 0 })
  await bound('late')
  expect(await devicesOf('late')).toEqual(given[2]!)
})

test('a taint ends the pods that share a claim, which is free again after them', async () => {
  await offer('shared', [{ name: 'a' }])
  await claims().create({ metadata: { name: 'shared' }, spec: asking('shared') })
  const names = ['one', 'two']
  await Promise.all(names.map((name) => create(name, { resourceClaims: [{ name: 'x', resourceClaimName: 'shared' }] })))
  for (const name of names) await bound(name)
  const devices = [{ name: 'a', taints: [{ key: 'hot', effect: 'NoExecute' }] }]
  await cluster.client.resource(resourceslices).patch('shared', { spec: { devices } }, { type: 'merge' })
  await cluster.until('it is free', async () => !(await claims().get('shared')).metadata!.finalizers?.length)
  expect((await claims().get('shared')).status?.allocation).toBeUndefined()
  await cluster.until(
    'they are gone',
    async () => !(await allPods().list()).items.some((pod) => names.includes(nameOf(pod))),
  )
})

test('a rule says what it would end, ends it, and keeps the device from others until it is deleted', async () => {
  await offer('worn', [{ name: 'a' }, { name: 'b' }])
  for (const name of ['hit', 'spared']) {
    await create(name, byTemplate('worn'))
    await bound(name)
  }
  const rules = cluster.client.resource(devicetaintrules)
  const deviceSelector = { driver: 'worn', device: (await devicesOf('hit'))[0] }
  await rules.create({ metadata: { name: 'none' }, spec: { taint: { key: 'all', effect: 'NoExecute' } } })
  await rules.create({ metadata: { name: 'repair' }, spec: { deviceSelector, taint: { key: 'worn', effect: 'None' } } })
  const told = async (reason: string) => {
    const condition = async () => (await rules.get('repair')).status?.conditions?.[0]
    await cluster.until(`the rule says ${reason}`, async () => (await condition())?.reason === reason)
    return (await condition())!.message
  }
  expect(await told('NoEffect')).toStartWith(
    '1 published device selected. 1 allocated device selected. 1 pod would be evicted in 1 namespace ',
  )
  await rules.patch('repair', { spec: { taint: { effect: 'NoExecute' } } }, { type: 'merge' })
  expect(await told('Completed')).toBe('1 pod evicted since starting the controller.')
  await cluster.until(
    'its claim is gone',
    async () => !(await claims().list()).items.some((one) => nameOf(one).startsWith('hit-')),
  )
  expect((await allPods().get('spared')).metadata?.deletionTimestamp).toBeUndefined()
  await create('next', byTemplate('worn'))
  await cluster.until('it waits', async () =>
    /cannot allocate all claims/.test(podCondition(await allPods().get('next'), 'PodScheduled')?.message ?? ''),
  )
  await rules.delete('repair')
  await bound('next')
})

test('a pod is bound once its device is attached; after a failure it is chosen anew', async () => {
  await offer('far', [{ name: 'a', bindingConditions: ['Attached'], bindingFailureConditions: ['Failed'] }])
  await claims().create({ metadata: { name: 'far' }, spec: asking('far') })
  await create('patient', { resourceClaims: [{ name: 'x', resourceClaimName: 'far' }] })
  for (const type of ['Failed', 'Attached']) {
    await cluster.until('a device is chosen', async () => {
      const { status } = await claims().get('far')
      return status?.allocation !== undefined && !status.devices
    })
    expect((await allPods().get('patient')).spec!.nodeName).toBeUndefined()
    const conditions = [{ type, status: 'True', reason: type, message: '', lastTransitionTime: '2026-01-01T00:00:00Z' }]
    await claims().patch(
      'far',
      { status: { devices: [{ driver: 'far', pool: 'far', device: 'a', conditions }] } },
      { type: 'merge' },
      'status',
    )
  }
  await bound('patient')
})

test('a class stands for an extended resource, whose quota counts each device once, also those of claims', async () => {
  await offer('fpga', [{ name: 'a' }, { name: 'b' }])
  const container = (name: string, count: string) => ({
    name,
    image: 'i',
    resources: { limits: { 'example.com/fpga': count } },
  })
  await create('plain', { initContainers: [container('init', '2')], containers: [container('main', '1')] })
  await bound('plain')
  expect(await devicesOf('plain')).toEqual(['a', 'b'])
  const { requestMappings } = (await allPods().get('plain')).status!.extendedResourceClaimStatus!
  expect(requestMappings.map(({ containerName }) => containerName)).toEqual(['main', 'init', 'init'])
  await claims().create({ metadata: { name: 'beside' }, spec: asking('fpga') })
  const quotas = cluster.client.resource(resourcequotas, 'default')
  await quotas.create({ metadata: { name: 'fpga' }, spec: { hard: { 'requests.example.com/fpga': '9' } } })
  await cluster.until('it is counted', async () => (await quotas.get('fpga')).status?.used !== undefined)
  expect((await quotas.get('fpga')).status!.used).toEqual({ 'requests.example.com/fpga': '3' })
})
