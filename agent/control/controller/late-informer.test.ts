import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import {
  configmaps,
  jobs,
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import type { ControllerDefinition } from '../controller-runtime/controller.ts'
import { Expectations } from '../controller-runtime/expectations.ts'
import { Informers } from '../controller-runtime/informers.ts'
import { Writer } from '../controller-runtime/writer.ts'
import { SimulatedCluster } from '../test/cluster.ts'
import { fakeNode } from '../test/fake-worker.ts'
import { ttlAfterFinishedController } from './job/ttl.ts'
import { namespaceController } from './namespace/controller.ts'
import { podGcController } from './pod-gc.ts'
import { volumeController } from './volume/controller.ts'
import { claimProtectionController } from './volume/protection.ts'

let cluster: SimulatedCluster
let context: ControlContext

beforeEach(async () => {
  cluster = await SimulatedCluster.start()
  // The loops are worked by hand.
  await cluster.control.stop()
  const { client } = cluster
  const informers = new Informers(client, silentLogger, Math.random)
  const events = { record() {} }
  context = {
    client,
    informers,
    events,
    clock: systemClock,
    log: silentLogger,
    random: Math.random,
    heard: () => new Map(),
  }
})

afterEach(async () => {
  context.informers.stop()
  await cluster.stop()
})

/** From here on the loops do not hear of these. */
async function fallBehind(ref: ResourceRef): Promise<void> {
  await context.informers.of(ref).synced()
  context.informers.of(ref).stop()
}

async function reconcile({ name, reconcile }: ControllerDefinition, key: string): Promise<void> {
  const expectations = new Expectations()
  await reconcile(key, new Writer({ ...context, expectations, component: name, work: key, cause: undefined }))
}

const claim = {
  metadata: { name: 'data', finalizers: ['kubernetes.io/pvc-protection'] },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
}

test('a volume is not released for a claim that the loop has not heard of yet', async () => {
  const { client } = cluster
  const controller = volumeController(context)
  await fallBehind(persistentvolumeclaims)
  const claims = client.resource(persistentvolumeclaims, 'default')
  const { uid } = (await claims.create({ ...claim, metadata: { name: 'data' } })).metadata!
  const volumes = client.resource(persistentvolumes)
  await volumes.create({
    metadata: { name: 'disk' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      hostPath: { path: '/nowhere' },
      claimRef: { kind: 'PersistentVolumeClaim', namespace: 'default', name: 'data', uid },
    },
  })
  const known = context.informers.of(persistentvolumes)
  await cluster.until('the loop has heard of the volume', async () => known.get('disk') !== undefined)
  await reconcile(controller, '//volume/disk')
  expect((await volumes.get('disk')).status?.phase).toBe('Bound')
  await claims.delete('data')
  await cluster.until('the loop has heard that it is bound', async () => known.get('disk')?.status?.phase === 'Bound')
  await reconcile(controller, '//volume/disk')
  expect((await volumes.get('disk')).status?.phase).toBe('Released')
})

test('a deleted claim stays for a pod that the loop has not heard of yet', async () => {
  const { client } = cluster
  const controller = claimProtectionController(context)
  await fallBehind(pods)
  const claims = client.resource(persistentvolumeclaims, 'default')
  await claims.create(claim)
  await client.resource(pods, 'default').create({
    metadata: { name: 'p' },
    spec: {
      nodeName: 'nowhere',
      containers: [{ name: 'main', image: 'a' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  })
  await claims.delete('data')
  const known = context.informers.of(persistentvolumeclaims)
  const isDeleting = async () => known.get('default/data')?.metadata?.deletionTimestamp !== undefined
  await cluster.until('the loop has heard that it is deleted', isDeleting)
  await reconcile(controller, 'default/data')
  expect((await claims.get('data')).metadata?.finalizers).toEqual(claim.metadata.finalizers)
  await client.resource(pods, 'default').delete('p', { gracePeriodSeconds: 0 })
  await reconcile(controller, 'default/data')
  expect((await claims.list()).items).toEqual([])
})

test('a pod stays whose node the loop has not heard of yet', async () => {
  const { client } = cluster
  let nowMs = 0
  const controller = podGcController({ ...context, clock: { ...systemClock, monotonicMs: () => nowMs } })
  await fallBehind(nodes)
  await client.resource(nodes).create(fakeNode('late'))
  const all = client.resource(pods, 'default')
  for (const [name, nodeName] of [
    ['kept', 'late'],
    ['left', 'gone'],
  ]) {
    await all.create({ metadata: { name }, spec: { nodeName, containers: [{ name: 'main', image: 'a' }] } })
  }
  const known = context.informers.of(pods)
  // The worker that pretends to run them writes to them too.
  const running = () => known.list().filter(({ status }) => status?.phase === 'Running')
  await cluster.until('the loop has heard that the pods run', async () => running().length === 2)
  await reconcile(controller, 'all')
  nowMs = 60_000
  await reconcile(controller, 'all')
  expect((await all.list()).items.map(({ metadata }) => metadata!.name)).toEqual(['kept'])
})

test('a namespace that was created again is not emptied for its predecessor', async () => {
  const all = cluster.client.resource(namespaces)
  await all.create({ metadata: { name: 'shop' } })
  await all.delete('shop')
  const controller = namespaceController(context)
  await fallBehind(namespaces)
  await reconcile(controller, 'shop')
  await all.create({ metadata: { name: 'shop' } })
  const maps = cluster.client.resource(configmaps, 'shop')
  await maps.create({ metadata: { name: 'restored' } })
  await reconcile(controller, 'shop')
  expect((await maps.list()).items).toHaveLength(1)
})

test('a Job stays whose time to live was extended before the controller heard of it', async () => {
  const all = cluster.client.resource(jobs, 'default')
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'a' }] } }
  const job = await all.create({ metadata: { name: 'export' }, spec: { ttlSecondsAfterFinished: 0, template } })
  const time = '2020-01-01T00:00:00Z'
  const conditions = ['FailureTarget', 'Failed'].map((type) => ({ type, status: 'True', lastTransitionTime: time }))
  await all.updateStatus({ ...job, status: { startTime: time, conditions } })
  const controller = ttlAfterFinishedController(context)
  await fallBehind(jobs)
  await all.patch('export', { spec: { ttlSecondsAfterFinished: null } }, { type: 'merge' })
  await expect(reconcile(controller, 'default/export')).rejects.toMatchObject({ reason: 'Conflict' })
  expect((await all.get('export')).metadata?.deletionTimestamp).toBeUndefined()
})
