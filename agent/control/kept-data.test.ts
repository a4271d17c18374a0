import { afterEach, beforeEach, expect, test } from 'bun:test'
import {
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  storageclasses,
} from '../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaimSpec } from '../../api/schema/generated/types/core-v1.ts'
import { SimulatedCluster } from './test/cluster.ts'

// How people get kept data back: a claim that names the volume, as documents for `Retain` tell it.

let cluster: SimulatedCluster
beforeEach(async () => {
  cluster = await SimulatedCluster.start()
  await cluster.client.resource(storageclasses).create({
    metadata: { name: 'disks', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  for (const name of ['other', 'kept']) {
    await cluster.client.resource(persistentvolumes).create({
      metadata: { name },
      spec: {
        storageClassName: 'disks',
        accessModes: ['ReadWriteOnce'],
        persistentVolumeReclaimPolicy: 'Retain',
        capacity: { storage: name === 'kept' ? '5Gi' : '1Gi' },
        hostPath: { path: `/${name}` },
      },
    })
  }
})
afterEach(() => cluster.stop())

const claims = () => cluster.client.resource(persistentvolumeclaims, 'default')
const claimOf = (spec: PersistentVolumeClaimSpec) => ({
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
})
const pod = {
  metadata: { name: 'p' },
  spec: {
    containers: [{ name: 'main', image: 'a' }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
}
const isBound = async () => (await claims().get('data')).status?.phase === 'Bound'
const kept = () => cluster.client.resource(persistentvolumes).get('kept')

test('a new claim without a class gets the volume that it names, without a pod', async () => {
  await claims().create(claimOf({ volumeName: 'kept' }))
  await cluster.until('it is bound', isBound)
  expect((await kept()).spec?.claimRef).toMatchObject({ name: 'data' })
  await claims().delete('data')
  await cluster.until('it is released', async () => (await kept()).status?.phase === 'Released')
  await claims().create(claimOf({ volumeName: 'kept' }))
  await cluster.client.resource(pods, 'default').create(pod)
  await cluster.client.resource(persistentvolumes).patch('kept', { spec: { claimRef: null } }, { type: 'merge' })
  await cluster.until('it is bound again', isBound)
  const phase = async () => (await cluster.client.resource(pods, 'default').get('p')).status?.phase
  await cluster.until('the pod runs', async () => (await phase()) === 'Running')
  expect((await claims().get('data')).spec).toMatchObject({ volumeName: 'kept', storageClassName: 'disks' })
})

test('a pod waits for the volume that its claim names, and takes no other', async () => {
  await claims().create(claimOf({ volumeName: 'later', storageClassName: 'disks' }))
  await cluster.client.resource(pods, 'default').create(pod)
  const why = async () => (await cluster.client.resource(pods, 'default').get('p')).status?.conditions?.[0]?.message
  await cluster.until('it waits', async () => (await why())?.includes('unbound immediate') ?? false)
  const { metadata: _, ...rest } = await kept()
  await cluster.client.resource(persistentvolumes).create({ metadata: { name: 'later' }, spec: rest.spec })
  await cluster.until('it is bound', isBound)
  expect((await claims().get('data')).spec?.volumeName).toBe('later')
})
