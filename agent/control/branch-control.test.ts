import { afterAll, beforeAll, expect, test } from 'bun:test'
import { autonomyLabel, siteLabel } from '../../api/object/site.ts'
import {
  deployments,
  endpointslices,
  namespaces,
  nodes,
  pods,
  resourcequotas,
  services,
} from '../../api/schema/generated/resources.ts'
import type { Pod, PodSpec } from '../../api/schema/generated/types/core-v1.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { startBranchControl } from './branch-control.ts'
import { podCondition } from './object/pod.ts'
import { SimulatedCluster } from './test/cluster.ts'
import { VirtualTime } from './test/virtual-time.ts'

let clock: VirtualTime
let cluster: SimulatedCluster

beforeAll(async () => {
  clock = new VirtualTime(1)
  cluster = await SimulatedCluster.start({ clock })
  await cluster.control.stop()
  const { client } = cluster
  await client.resource(namespaces).create({ metadata: { name: 'shop', labels: { [autonomyLabel]: 'site' } } })
  for (const name of ['node-1', 'node-2']) {
    await client.resource(nodes).patch(name, { metadata: { labels: { [siteLabel]: 'shop' } } }, { type: 'merge' })
  }
  cluster.control = startBranchControl({ client, clock, log, site: 'shop', members: () => new Set(['node-1']) })
  await cluster.control.ready()
})

afterAll(async () => {
  await cluster.stop()
  clock.restore()
})

async function deploy(namespace: string, app: string, spec: Partial<PodSpec> = {}): Promise<Pod[]> {
  const { client } = cluster
  const template = { metadata: { labels: { app } }, spec: { containers: [{ name: 'main', image: 'a' }], ...spec } }
  await client
    .resource(deployments, namespace)
    .create({ metadata: { name: app }, spec: { replicas: 2, selector: { matchLabels: { app } }, template } })
  await new Promise((resolve) => setTimeout(resolve, 5000))
  return (await client.resource(pods, namespace).list({ labelSelector: `app=${app}` })).items
}

test('a new Deployment runs on members only, and gets endpoints and quota usage', async () => {
  const { client } = cluster
  const metadata = { name: 'web', namespace: 'shop' }
  await client.resource(services).create({ metadata, spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
  await client.resource(resourcequotas).create({ metadata, spec: { hard: { pods: '20' } } })
  const created = await deploy('shop', 'web', { tolerations: [{ operator: 'Exists' }] })
  expect(created.map(({ spec }) => spec?.nodeName)).toEqual(['node-1', 'node-1'])
  expect((await client.resource(endpointslices, 'shop').list()).items[0]?.endpoints).toHaveLength(2)
  expect((await client.resource(resourcequotas, 'shop').get('web')).status?.used).toEqual({ pods: '2' })
})

test('a Deployment outside autonomous namespaces is left alone', async () => {
  expect(await deploy('default', 'web')).toEqual([])
})

test('a pod preempts no other pod, and reserves no ResourceClaim', async () => {
  const reasonOf = ([pod]: Pod[]) => podCondition(pod!, 'PodScheduled')?.message
  const containers = [{ name: 'main', image: 'a', resources: { requests: { cpu: '30' } } }]
  await deploy('shop', 'low', { containers })
  expect(reasonOf(await deploy('shop', 'high', { containers, priority: 10 }))).toContain('preemption: not possible')
  const resourceClaims = [{ name: 'gpu', resourceClaimName: 'gpu' }]
  expect(reasonOf(await deploy('shop', 'gpu', { resourceClaims }))).toContain('cannot be reserved')
})
