import { afterEach, beforeEach, expect, test } from 'bun:test'
import { managedAttachAnnotation, uniqueVolumeName } from '../../api/object/attached-volume.ts'
import {
  csidrivers,
  csinodes,
  endpoints,
  endpointslices,
  events,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  services,
  statefulsets,
  storageclasses,
  volumeattachments,
  volumeattributesclasses,
} from '../../api/schema/generated/resources.ts'
import { SimulatedCluster } from './test/cluster.ts'

let cluster: SimulatedCluster
beforeEach(async () => {
  cluster = await SimulatedCluster.start()
})
afterEach(() => cluster.stop())

test('an ephemeral volume has a claim as long as its pod lives, and one of another owner is not taken for it', async () => {
  const { client } = cluster
  const claims = client.resource(persistentvolumeclaims, 'default')
  const all = client.resource(pods, 'default')
  const claimSpec = {
    storageClassName: 'disks',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  }
  await client.resource(storageclasses).create({
    metadata: { name: 'disks' },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  await client.resource(persistentvolumes).create({
    metadata: { name: 'disk' },
    spec: {
      storageClassName: 'disks',
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      hostPath: { path: '/disk' },
    },
  })
  const pod = (name: string) => ({
    metadata: { name },
    spec: {
      containers: [{ name: 'main', image: 'a' }],
      volumes: [
        { name: 'scratch', ephemeral: { volumeClaimTemplate: { metadata: { labels: { a: 'b' } }, spec: claimSpec } } },
      ],
    },
  })
  await claims.create({ metadata: { name: 'stranger-scratch' }, spec: claimSpec })
  await all.create(pod('stranger'))
  const made = await all.create(pod('p'))
  await cluster.until('it runs', async () => (await all.get('p')).status?.phase === 'Running')
  expect(await claims.get('p-scratch')).toMatchObject({
    metadata: { labels: { a: 'b' }, ownerReferences: [{ kind: 'Pod', uid: made.metadata!.uid, controller: true }] },
    spec: { volumeName: 'disk' },
    status: { phase: 'Bound' },
  })
  const why = async () => (await all.get('stranger')).status?.conditions?.[0]?.message ?? ''
  await cluster.until('the other one says why', async () =>
    (await why()).includes('PVC default/stranger-scratch was not created for pod default/stranger (pod is not owner)'),
  )
  await all.delete('p', { gracePeriodSeconds: 0 })
  await cluster.until('only the claim of the other owner is left', async () => {
    return (await claims.list()).items.map(({ metadata }) => metadata?.name).join() === 'stranger-scratch'
  })
})

test('Endpoints that a user gives a service without selector become slices, and follow', async () => {
  const { client } = cluster
  const all = client.resource(endpoints, 'default')
  const slices = async () => (await client.resource(endpointslices, 'default').list()).items
  const addresses = async () =>
    (await slices()).flatMap(({ endpoints: list = [] }) => list.map((e) => `${e.addresses[0]} ${e.conditions?.ready}`))
  await client.resource(services, 'default').create({ metadata: { name: 'db' }, spec: { ports: [{ port: 5432 }] } })
  const ports = [{ port: 5432 }]
  const made = await all.create({
    metadata: { name: 'db' },
    subsets: [{ addresses: [{ ip: '192.0.2.1' }], notReadyAddresses: [{ ip: '192.0.2.2' }], ports }],
  })
  await cluster.until('they are there', async () => (await addresses()).join() === '192.0.2.1 true,192.0.2.2 false')
  expect((await slices())[0]).toMatchObject({
    ports: [{ port: 5432, protocol: 'TCP' }],
    metadata: {
      labels: {
        'kubernetes.io/service-name': 'db',
        'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io',
      },
      ownerReferences: [{ kind: 'Endpoints', name: 'db' }],
    },
  })
  const first = (await slices())[0]!.metadata!.name
  await all.update({ ...made, subsets: [{ addresses: [{ ip: '192.0.2.2' }, { ip: '2001:db8::1' }], ports }] })
  await cluster.until(
    'they follow',
    async () => (await addresses()).sort().join() === '192.0.2.2 true,2001:db8::1 true',
  )
  expect((await slices()).map((slice) => slice.metadata?.name)).toContain(first)
  const labels = { 'endpointslice.kubernetes.io/skip-mirror': 'true' }
  await all.patch('db', { metadata: { labels } }, { type: 'merge' })
  await cluster.until('they are not mirrored any more', async () => (await slices()).length === 0)
})

test("a local volume that is deleted waits for its node's data, and not for a node that is gone", async () => {
  const { client } = cluster
  const volumes = client.resource(persistentvolumes)
  const finalizer = 'external-provisioner.volume.kubernetes.io/finalizer'
  for (const name of ['here', 'gone']) {
    await client.resource(nodes).create({ metadata: { name, labels: { 'kubernetes.io/hostname': name } } })
    const hostname = { key: 'kubernetes.io/hostname', operator: 'In', values: [name] }
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'skein/local-path' }
    await volumes.create({
      metadata: { name, annotations, finalizers: [finalizer] },
      spec: {
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '1Gi' },
        local: { path: '/nowhere' },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [hostname] }] } },
      },
    })
    await volumes.delete(name)
  }
  const left = async () => (await volumes.list()).items.map(({ metadata }) => metadata!.name)
  await client.resource(nodes).delete('gone')
  await cluster.until('the one of the node that is gone goes', async () => (await left()).join() === 'here')
  expect((await volumes.get('here')).metadata?.finalizers).toEqual([finalizer])
})

test('a class of volume attributes that is deleted waits for the claims that have it', async () => {
  const { client } = cluster
  const classes = client.resource(volumeattributesclasses)
  const claims = client.resource(persistentvolumeclaims, 'default')
  for (const name of ['quick', 'unused']) {
    await classes.create({ metadata: { name }, driverName: 'example.com', parameters: { iops: '3000' } })
  }
  const size = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  await claims.create({ metadata: { name: 'data' }, spec: { ...size, volumeAttributesClassName: 'quick' } })
  const left = async () => (await classes.list()).items
  const isProtected = async () => (await left()).every(({ metadata }) => metadata?.finalizers?.length === 1)
  await cluster.until('they are protected', isProtected)
  for (const name of ['quick', 'unused']) await classes.delete(name)
  await cluster.until('the other one is gone', async () => (await left()).length === 1)
  expect((await left())[0]!.metadata?.name).toBe('quick')
  await claims.delete('data')
  await cluster.until('it is gone', async () => (await left()).length === 0)
})

test('a set whose claim is on its way out goes on when that is gone', async () => {
  const { client } = cluster
  const claims = client.resource(persistentvolumeclaims, 'default')
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const old = await claims.create({ metadata: { name: 'data-db-0', finalizers: ['example.com/held'] }, spec })
  await claims.delete('data-db-0')
  await client.resource(statefulsets, 'default').create({
    metadata: { name: 'db' },
    spec: {
      serviceName: 'db',
      selector: { matchLabels: { app: 'db' } },
      template: { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'main', image: 'a' }] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }],
    },
  })
  const set = () => client.resource(statefulsets, 'default').get('db')
  await cluster.until('the set was looked at', async () => (await set()).status?.observedGeneration === 1)
  await claims.patch('data-db-0', { metadata: { finalizers: null } }, { type: 'merge' })
  const all = client.resource(pods, 'default')
  await cluster.until('its pod is made', async () => (await all.list()).items.length === 1)
  expect((await claims.get('data-db-0')).metadata?.uid).not.toBe(old.metadata!.uid)
})

test("a driver's volume follows its pod to another node, once the first has unmounted it", async () => {
  const { client } = cluster
  const [metadata, accessModes, capacity] = [{ name: 'disk' }, ['ReadWriteOnce'], { storage: '1Gi' }]
  const csi = { driver: 'example.com', volumeHandle: 'disk-1' }
  const merge = { type: 'merge' } as const
  const [attachments, all] = [client.resource(volumeattachments), client.resource(nodes)]
  await client.resource(persistentvolumes).create({ metadata, spec: { accessModes, capacity, csi } })
  const spec = { accessModes, resources: { requests: capacity }, storageClassName: '' }
  await client.resource(persistentvolumeclaims, 'default').create({ metadata, spec })
  const useOn = async (name: string) => {
    await all.create({ metadata: { name, annotations: { [managedAttachAnnotation]: 'true' } } })
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'disk' } }]
    await client.resource(pods, 'default').create({
      metadata: { name },
      spec: {
        nodeName: name,
        tolerations: [{ operator: 'Exists' }],
        volumes,
        containers: [{ name: 'main', image: 'a' }],
      },
    })
  }
  const holders = async () => (await attachments.list()).items.map((one) => one.spec.nodeName).join()
  const isListed = async () => Boolean((await all.get('left')).status?.volumesAttached?.length)
  await useOn('left')
  await cluster.until('the driver is asked', async () => (await holders()) === 'left')
  await all.patch('left', { status: { volumesInUse: [uniqueVolumeName(csi)] } }, merge, 'status')
  await attachments.updateStatus({ ...(await attachments.list()).items[0]!, status: { attached: true } })
  await cluster.until('the node is told', isListed)
  await client.resource(pods, 'default').delete('left', { gracePeriodSeconds: 0 })
  await useOn('right')
  await cluster.until('the next pod is told to wait', async () =>
    (await client.resource(events).list()).items.some(({ message }) => message?.startsWith('Multi-Attach')),
  )
  expect(await holders()).toBe('left')
  await all.patch('left', { status: { volumesInUse: null } }, merge, 'status')
  await cluster.until('it has moved', async () => (await holders()) === 'right')
  expect(await isListed()).toBe(false)
})

test('a claim tells whether a pod uses it; the pod waits for a node with the driver, if that wishes so', async () => {
  const { client } = cluster
  const driver = 'disks.example.com'
  await client
    .resource(csidrivers)
    .create({ metadata: { name: driver }, spec: { preventPodSchedulingIfMissing: true } })
  const [accessModes, capacity] = [['ReadWriteOnce'], { storage: '1Gi' }]
  const metadata = { name: 'data' }
  await client
    .resource(persistentvolumes)
    .create({ metadata, spec: { accessModes, capacity, csi: { driver, volumeHandle: 'a' } } })
  const [claims, all] = [client.resource(persistentvolumeclaims, 'default'), client.resource(pods, 'default')]
  await claims.create({ metadata, spec: { accessModes, resources: { requests: capacity }, storageClassName: '' } })
  const unused = (status: string) =>
    cluster.until(
      `Unused is ${status}`,
      async () => (await claims.get('data')).status?.conditions?.[0]?.status === status,
    )
  await unused('True')
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
  await all.create({ metadata, spec: { containers: [{ name: 'main', image: 'i' }], volumes } })
  await unused('False')
  await cluster.until('it waits', async () =>
    JSON.stringify((await all.get('data')).status).includes(`${driver} CSI driver is not installed`),
  )
  await client
    .resource(csinodes)
    .create({ metadata: { name: 'node-1' }, spec: { drivers: [{ name: driver, nodeID: 'a' }] } })
  await cluster.until('it is bound', async () => (await all.get('data')).spec?.nodeName === 'node-1')
  await all.delete('data', { gracePeriodSeconds: 0 })
  await unused('True')
})

test('a pending PVC of a k3s class does not wait for a node that is gone', async () => {
  const { client } = cluster
  const claims = client.resource(persistentvolumeclaims, 'default')
  const selected = 'volume.kubernetes.io/selected-node'
  await client.resource(storageclasses).create({
    metadata: { name: 'k3s' },
    provisioner: 'rancher.io/local-path',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  await claims.create({
    metadata: { name: 'data', annotations: { [selected]: 'gone' } },
    spec: { storageClassName: 'k3s', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  })
  await client.resource(pods, 'default').create({
    metadata: { name: 'p' },
    spec: {
      containers: [{ name: 'main', image: 'a' }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  })
  await cluster.until(
    'another node is selected',
    async () => (await claims.get('data')).metadata?.annotations?.[selected] !== 'gone',
  )
})
