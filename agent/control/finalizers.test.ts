import { afterEach, beforeEach, expect, test } from 'bun:test'
import { configmaps, jobs, namespaces, pods, replicasets } from '../../api/schema/generated/resources.ts'
import type { Job } from '../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { SimulatedCluster } from './test/cluster.ts'
import type { Fate } from './test/fake-worker.ts'

// What the loops hold by a finalizer they let go, however it loses its owner.

const tracking = 'batch.kubernetes.io/job-tracking'

let cluster: SimulatedCluster
let fate: Fate
beforeEach(async () => {
  fate = 'run'
  cluster = await SimulatedCluster.start({ fateOf: () => fate })
  await cluster.client.resource(namespaces).create({ metadata: { name: 'shop' } })
})
afterEach(() => cluster.stop())

const labels = { app: 'x' }
const template = { metadata: { labels }, spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'a' }] } }
const job = (spec: Partial<Job['spec']> = {}): Job => ({
  metadata: { name: 'j', namespace: 'shop' },
  spec: { parallelism: 1, completions: 1, template, ...spec },
})
const inShop = async (): Promise<Pod[]> => (await cluster.client.resource(pods, 'shop').list()).items

async function runJob(spec?: Partial<Job['spec']>): Promise<Pod> {
  await cluster.client.resource(jobs).create(job(spec))
  await cluster.until('its pod runs', async () => (await inShop()).some(({ status }) => status?.phase === 'Running'))
  const [pod] = await inShop()
  expect(pod!.metadata?.finalizers).toEqual([tracking])
  return pod!
}

async function namespaceGoes(): Promise<void> {
  await cluster.client.resource(namespaces).delete('shop')
  await cluster.until('the namespace is gone', async () => {
    const { items } = await cluster.client.resource(namespaces).list()
    return !items.some(({ metadata }) => metadata?.name === 'shop')
  })
}

test('a pod that a Job releases goes with its namespace', async () => {
  const pod = await runJob()
  const relabelled = { metadata: { labels: { 'batch.kubernetes.io/controller-uid': 'other' } } }
  await cluster.client.resource(pods, 'shop').patch(pod.metadata!.name!, relabelled, { type: 'merge' })
  await cluster.until('it is free', async () => {
    const found = (await inShop()).find(({ metadata }) => metadata?.uid === pod.metadata!.uid)
    return found!.metadata?.ownerReferences === undefined && found!.metadata?.finalizers === undefined
  })
  await namespaceGoes()
})

test('pods that a deleted Job leaves behind are free', async () => {
  await runJob()
  await cluster.client.resource(jobs, 'shop').delete('j', { propagationPolicy: 'Orphan' })
  await cluster.until('it is free', async () => (await inShop()).every(({ metadata }) => !metadata?.finalizers))
  expect(await inShop()).toHaveLength(1)
  await namespaceGoes()
})

test('a pod is free that another controller takes over', async () => {
  const pod = await runJob()
  await cluster.control.stop()
  await cluster.client.resource(jobs, 'shop').delete('j')
  const set = await cluster.client.resource(replicasets, 'shop').create({
    metadata: { name: 'rs' },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: template.spec.containers } },
    },
  })
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'rs', uid: set.metadata!.uid!, controller: true }
  const adopted = { metadata: { ownerReferences: [owner] } }
  await cluster.client.resource(pods, 'shop').patch(pod.metadata!.name!, adopted, { type: 'merge' })
  await cluster.changeLeader()
  await cluster.until('it is free', async () => (await inShop()).every(({ metadata }) => !metadata?.finalizers))
  expect((await inShop()).map(({ metadata }) => metadata!.uid)).toEqual([pod.metadata!.uid!])
})

test('a Job that waits for its pods lets go of one that it no longer selects', async () => {
  const pod = await runJob()
  await cluster.control.stop()
  const relabelled = { metadata: { labels: { 'batch.kubernetes.io/controller-uid': 'other' } } }
  await cluster.client.resource(pods, 'shop').patch(pod.metadata!.name!, relabelled, { type: 'merge' })
  await cluster.client.resource(jobs, 'shop').delete('j', { propagationPolicy: 'Foreground' })
  await cluster.changeLeader()
  await cluster.until('both are gone', async () => {
    const { items } = await cluster.client.resource(jobs, 'shop').list()
    return items.length === 0 && (await inShop()).length === 0
  })
})

test('a pod without a node ends for a Job that replaces only what has failed', async () => {
  fate = 'pend'
  const stuck = { ...template, spec: { ...template.spec, nodeSelector: { no: 'where' } } }
  await cluster.client.resource(jobs).create(job({ podReplacementPolicy: 'Failed', template: stuck }))
  await cluster.until('it has a pod', async () => (await inShop()).length === 1)
  const [pod] = await inShop()
  await cluster.client.resource(pods, 'shop').delete(pod!.metadata!.name!)
  // A new leader looks for such pods at once.
  await cluster.changeLeader()
  await cluster.until(
    'it is gone',
    async () => !(await inShop()).some(({ metadata }) => metadata?.uid === pod!.metadata!.uid),
  )
})

test('a pod that a Job adopts is counted', async () => {
  await cluster.client.resource(pods, 'shop').create({ metadata: { name: 'p', labels }, spec: template.spec })
  await cluster.client.resource(jobs).create(job({ manualSelector: true, selector: { matchLabels: labels } }))
  await cluster.until('it is held', async () =>
    (await inShop()).some(({ metadata }) => metadata?.finalizers?.[0] === tracking),
  )
  expect(await inShop()).toHaveLength(1)
  await cluster.until('it runs', async () => (await inShop())[0]!.status?.phase === 'Running')
  await cluster.workers.finish((await inShop())[0]!, 'Succeeded')
  const status = async () => (await cluster.client.resource(jobs, 'shop').get('j')).status
  await cluster.until('the Job is complete', async () => (await status())?.succeeded === 1)
})

test('nothing else of a namespace goes before its pods', async () => {
  const { client } = cluster
  await client.resource(configmaps, 'shop').create({ metadata: { name: 'needed' } })
  const metadata = { name: 'p', finalizers: ['example.com/held'] }
  await client.resource(pods, 'shop').create({ metadata, spec: template.spec })
  await cluster.until('it runs', async () => (await inShop())[0]!.status?.phase === 'Running')
  await client.resource(namespaces).delete('shop')
  const conditions = async () => (await client.resource(namespaces).get('shop')).status?.conditions ?? []
  await cluster.until('it says what is left', async () =>
    (await conditions()).some(
      ({ message }) => message === 'Some resources are remaining: pods. has 1 resource instances',
    ),
  )
  expect((await inShop())[0]!.metadata?.deletionTimestamp).toBeDefined()
  expect((await client.resource(configmaps, 'shop').get('needed')).metadata?.deletionTimestamp).toBeUndefined()
  await client.resource(pods, 'shop').patch('p', { metadata: { finalizers: null } }, { type: 'merge' })
  await cluster.until('it is gone', async () => {
    const { items } = await client.resource(namespaces).list()
    return !items.some((namespace) => namespace.metadata?.name === 'shop')
  })
})
