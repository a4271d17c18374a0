import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { Client } from '../../../../api/client/client.ts'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import {
  configmaps,
  customresourcedefinitions,
  namespaces,
  persistentvolumeclaims,
  pods,
  priorityclasses,
  resourcequotas,
  secrets,
  services,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod, PodSpec, ResourceQuotaSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from '../../../../test/kubectl/test-server.ts'
import { messageOf } from '../../../../test/lab/failure.ts'
import { type Control, startControl } from '../../control.ts'

let nodes: TestServer[]
let client: Client
let control: Control

beforeAll(async () => {
  const first = await startTestServer()
  // Nodes of one cluster, each with a cache of its own.
  nodes = [first, await startTestServer({}, first.store), await startTestServer({}, first.store)]
  client = first.client
  const leader = { client: first.api.client('system:control'), term: 1, clusterCaPem: 'PEM' }
  control = startControl({ ...leader, clock: systemClock, log: silentLogger })
  await control.ready()
})
afterAll(async () => {
  await control.stop()
  for (const node of nodes.toReversed()) await node.stop()
})

const usedIn = async (namespace: string) =>
  (await client.resource(resourcequotas, namespace).get('q')).status?.used ?? {}

async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + 60_000
  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(`not within a minute: ${what}`)
    await Bun.sleep(5)
  }
}

/** A namespace with a quota that acts. */
async function limited(name: string, spec: ResourceQuotaSpec): Promise<void> {
  await client.resource(namespaces).create({ metadata: { name } })
  await client.resource(resourcequotas, name).create({ metadata: { name: 'q' }, spec })
  const limits = Object.keys(spec.hard ?? {}).length
  await until('the quota acts', async () => Object.keys(await usedIn(name)).length === limits)
}

const container = { name: 'c', image: 'i' }
const podNamed = (name: string, spec: Partial<PodSpec> = {}): Pod => ({
  metadata: { name },
  spec: { containers: [container], ...spec },
})
const of = (requests: Record<string, string>, limits?: Record<string, string>) => ({
  containers: [{ ...container, resources: { requests, limits } }],
})

test('three nodes that create at once spend what there is, and not one more', async () => {
  await limited('race', { hard: { pods: '40', 'requests.cpu': '100' } })
  const make = async (node: TestServer, name: string) => {
    const made = node.client.resource(pods, 'race').create(podNamed(name, of({ cpu: '100m' })))
    return messageOf(made)
  }
  const answers = await Promise.all(
    nodes.flatMap((node, n) => Array.from({ length: 30 }, (_, i) => make(node, `p-${n}-${i}`))),
  )
  const refused = answers.filter((answer) => answer !== 'nothing was refused')
  expect(refused).toHaveLength(50)
  for (const why of refused) {
    expect(why).toEndWith(' is forbidden: exceeded quota: q, requested: pods=1, used: pods=40, limited: pods=40')
  }
  expect((await client.resource(pods, 'race').list()).items).toHaveLength(40)
  expect(await usedIn('race')).toEqual({ pods: '40', 'requests.cpu': '4' })
})

test('what comes and goes on three nodes is never more than the quota, and all of it is given back', async () => {
  await limited('churn', { hard: { configmaps: '10' } })
  let isOver = false
  let present = 0
  const watching = new AbortController()
  const watched = (async () => {
    for await (const event of client.resource(configmaps, 'churn').watch({ signal: watching.signal })) {
      if (event.type === 'ADDED') present++
      if (event.type === 'DELETED') present--
      if (present > 10) isOver = true
    }
  })()
  const comeAndGo = async (node: TestServer, name: string) => {
    const own = node.client.resource(configmaps, 'churn')
    for (let round = 0; round < 5;) {
      const why = await messageOf(own.create({ metadata: { name } }))
      if (why === 'nothing was refused') {
        await own.delete(name)
        round++
        continue
      }
      expect(why).toContain('exceeded quota: q')
      await Bun.sleep(1)
    }
  }
  await Promise.all(nodes.flatMap((node, n) => Array.from({ length: 6 }, (_, i) => comeAndGo(node, `c-${n}-${i}`))))
  const left = async () => (await client.resource(configmaps, 'churn').list()).items.length
  await until('all is given back', async () => (await usedIn('churn')).configmaps === String(await left()))
  watching.abort()
  await watched
  expect(isOver).toBe(false)
})

test('pods count by what they ask for, and have to say it', async () => {
  const hard = { cpu: '1', 'limits.memory': '1Gi', 'requests.example.com/gpu': '1', 'count/pods': '5' }
  await limited('compute', { hard })
  const make = (name: string, spec?: Partial<PodSpec>) =>
    messageOf(client.resource(pods, 'compute').create(podNamed(name, spec)))
  expect(await make('silent')).toBe(
    'pods "silent" is forbidden: failed quota: q: must specify cpu for: c; limits.memory for: c',
  )
  const memory = '512Mi'
  expect(await make('a', of({ cpu: '600m' }, { memory }))).toBe('nothing was refused')
  expect(await make('b', of({ cpu: '600m' }, { memory: '600Mi' }))).toBe(
    'pods "b" is forbidden: exceeded quota: q, requested: cpu=600m,limits.memory=600Mi, ' +
      'used: cpu=600m,limits.memory=512Mi, limited: cpu=1,limits.memory=1Gi',
  )
  const gpus = { cpu: '1m', 'example.com/gpu': '2' }
  expect(await make('c', of(gpus, { memory, 'example.com/gpu': '2' }))).toContain('requests.example.com/gpu=2')
  const { status } = await client.resource(pods, 'compute').get('a')
  await client.resource(pods, 'compute').updateStatus({ ...podNamed('a'), status: { ...status, phase: 'Succeeded' } })
  // It is there still, and needs nothing any more.
  await until('what it used is given back', async () => (await usedIn('compute')).cpu === '0')
  expect(await usedIn('compute')).toMatchObject({ 'count/pods': '1', 'limits.memory': '0' })
})

test('a quota with scopes counts the pods that are in all of them', async () => {
  const matchExpressions = [{ scopeName: 'PriorityClass', operator: 'NotIn', values: ['high'] }]
  await limited('scopes', {
    hard: { pods: '1' },
    scopes: ['BestEffort', 'NotTerminating'],
    scopeSelector: { matchExpressions },
  })
  const make = (name: string, spec?: Partial<PodSpec>) =>
    messageOf(client.resource(pods, 'scopes').create(podNamed(name, spec)))
  expect(await make('burstable', of({ cpu: '1' }))).toBe('nothing was refused')
  expect(await make('short', { activeDeadlineSeconds: 60 })).toBe('nothing was refused')
  expect(await make('counted')).toBe('nothing was refused')
  expect(await make('too-many')).toContain('exceeded quota: q')
  expect(await usedIn('scopes')).toEqual({ pods: '1' })
})

test('services and claims count when they are made and when they grow', async () => {
  const gold = 'gold.storageclass.storage.k8s.io/requests.storage'
  await limited('others', { hard: { 'services.nodeports': '1', 'requests.storage': '3Gi', [gold]: '1Gi' } })
  const own = client.resource(services, 'others')
  const ports = [
    { name: 'a', port: 80 },
    { name: 'b', port: 81 },
  ]
  await own.create({ metadata: { name: 'web' }, spec: { ports } })
  const opened = own.patch('web', { spec: { type: 'NodePort' } }, { type: 'merge' })
  expect(await messageOf(opened)).toContain('requested: services.nodeports=2, used: services.nodeports=0, limited')
  const claim = (name: string, storageClassName: string, storage: string) => {
    const spec = { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage } } }
    return messageOf(client.resource(persistentvolumeclaims, 'others').create({ metadata: { name }, spec }))
  }
  expect(await claim('a', 'gold', '2Gi')).toContain(`requested: ${gold}=2Gi, used: ${gold}=0, limited: ${gold}=1Gi`)
  expect(await claim('b', 'silver', '2Gi')).toBe('nothing was refused')
  expect(await claim('c', 'gold', '1Gi')).toBe('nothing was refused')
  expect(await usedIn('others')).toEqual({ [gold]: '1Gi', 'requests.storage': '3Gi', 'services.nodeports': '0' })
})

test('what admission has not charged is counted soon after', async () => {
  await limited('upgrade', { hard: { secrets: '1' } })
  const older = await startLocalApi({ store: nodes[0]!.store, clock: systemClock, log: silentLogger, peer: 'older' })
  const make = (name: string) => older.client('alice').resource(secrets, 'upgrade').create({ metadata: { name } })
  await Promise.all(['a', 'b'].map(make))
  await until('both are counted', async () => (await usedIn('upgrade')).secrets === '2')
  expect(await messageOf(client.resource(secrets, 'upgrade').create({ metadata: { name: 'c' } }))).toContain(
    'exceeded quota: q, requested: secrets=1, used: secrets=2, limited: secrets=1',
  )
  await older.stop()
})

test('what is limited by default is refused where no quota grants it', async () => {
  const configuration = {
    limitedResources: [
      { resource: 'pods', matchScopes: [{ scopeName: 'PriorityClass', operator: 'In', values: ['dear'] }] },
      { resource: 'persistentvolumeclaims', matchContains: ['.storageclass.storage.k8s.io/requests.storage'] },
    ],
  }
  const own = client.resource(configmaps, 'kube-system')
  await own.create({
    metadata: { name: 'admission-configuration' },
    data: { ResourceQuota: JSON.stringify(configuration) },
  })
  await client.resource(priorityclasses).create({ metadata: { name: 'dear' }, value: 1000 })
  const matchExpressions = [{ scopeName: 'PriorityClass', operator: 'In', values: ['dear'] }]
  await limited('granted', { hard: { pods: '1' }, scopeSelector: { matchExpressions } })
  const make = (namespace: string, spec?: Partial<PodSpec>) =>
    messageOf(client.resource(pods, namespace).create(podNamed('p', spec)))
  expect(await make('default')).toBe('nothing was refused')
  expect(await make('granted', { priorityClassName: 'dear' })).toBe('nothing was refused')
  await client.resource(pods, 'default').delete('p')
  expect(await make('default', { priorityClassName: 'dear' })).toBe(
    'pods "p" is forbidden: insufficient quota to match these scopes: [{PriorityClass In [dear]}]',
  )
  const spec = { accessModes: ['ReadWriteOnce'], storageClassName: 'gold', resources: { requests: { storage: '1Gi' } } }
  const claim = client.resource(persistentvolumeclaims, 'default').create({ metadata: { name: 'c' }, spec })
  expect(await messageOf(claim)).toContain(
    'insufficient quota to consume: gold.storageclass.storage.k8s.io/requests.storage',
  )
  await own.delete('admission-configuration')
})

test('custom objects are counted once their kind is served', async () => {
  const names = { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  const spec = { group: 'example.com', scope: 'Namespaced', names, versions }
  await client.resource(namespaces).create({ metadata: { name: 'custom' } })
  const hard = { 'count/widgets.example.com': '1', secrets: '1' }
  await client.resource(resourcequotas, 'custom').create({ metadata: { name: 'q' }, spec: { hard } })
  await until('what is known is counted', async () => (await usedIn('custom')).secrets === '0')
  expect(await usedIn('custom')).toEqual({ secrets: '0' })
  const kind = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true }
  await client.resource(customresourcedefinitions).create({ metadata: { name: 'widgets.example.com' }, spec })
  await until('all is counted', async () => (await usedIn('custom'))['count/widgets.example.com'] === '0')
  const make = (name: string) => client.resource(kind, 'custom').create({ metadata: { name } })
  await make('a')
  expect(await messageOf(make('b'))).toContain('exceeded quota: q, requested: count/widgets.example.com=1')
  await client.resource(kind, 'custom').delete('a')
  await until('it is given back', async () => (await usedIn('custom'))['count/widgets.example.com'] === '0')
  const own = client.resource(secrets, 'custom')
  await own.create({ metadata: { name: 'a' } })
  await client.resource(customresourcedefinitions).delete('widgets.example.com')
  const read = () => messageOf(client.resource(kind, 'custom').list())
  await until('the kind is gone', async () => (await read()) !== 'nothing was refused')
  await own.delete('a')
  await until('the rest is given back all the same', async () => (await usedIn('custom')).secrets === '0')
})
