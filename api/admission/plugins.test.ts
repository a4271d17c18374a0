import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { ApiError } from '../object/api-error.ts'
import {
  ingressclasses,
  ingresses,
  limitranges,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  runtimeclasses,
  storageclasses,
  volumeattributesclasses,
} from '../schema/generated/resources.ts'
import type { PodSpec } from '../schema/generated/types/core-v1.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

const failure = (promise: Promise<unknown>) =>
  promise.then(
    () => 'none',
    (error: unknown) => (error instanceof ApiError ? `${error.code} ${error.message}` : String(error)),
  )

const claims = () => t.client.resource(persistentvolumeclaims, 'default')
const size = (storage: string) => ({ resources: { requests: { storage } } })
const claim = (name: string, spec: object = {}) => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], ...size('1Gi'), ...spec },
})

test('a claim gets the default class when it is made, also one for a volume that is there', async () => {
  expect((await claims().create(claim('early'))).spec?.storageClassName).toBeUndefined()
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  await t.client.resource(storageclasses).create({ metadata: { name: 'std', annotations }, provisioner: 'x/y' })
  expect((await claims().create(claim('kept', { volumeName: 'pv-1' }))).spec?.storageClassName).toBe('std')
  const volume = { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/data' } }
  await t.client.resource(persistentvolumes).create({ metadata: { name: 'plain' }, spec: volume })
  expect((await claims().create(claim('plain', { volumeName: 'plain' }))).spec?.storageClassName).toBe('')
  expect((await claims().create(claim('none', { storageClassName: '' }))).spec?.storageClassName).toBe('')
})

test('what holds data is protected from its first moment', async () => {
  const held = claim('held')
  const made = await claims().create({ ...held, metadata: { ...held.metadata, finalizers: ['example.com/mine'] } })
  expect(made.metadata?.finalizers).toEqual(['example.com/mine', 'kubernetes.io/pvc-protection'])
  const classes = t.client.resource(volumeattributesclasses)
  const quick = await classes.create({ metadata: { name: 'quick' }, driverName: 'a', parameters: { iops: '1' } })
  expect(quick.metadata?.finalizers).toEqual(['kubernetes.io/vac-protection'])
})

test('a claim grows where its class lets it, and keeps all else', async () => {
  const grow = (storage: string) => failure(claims().patch('grown', { spec: size(storage) }, { type: 'merge' }))
  const made = await claims().create(claim('grown', { storageClassName: 'std' }))
  expect(await grow('2Gi')).toStartWith('422 ')
  await claims().updateStatus({ ...made, status: { phase: 'Bound', capacity: { storage: '1Gi' } } })
  expect(await grow('2Gi')).toContain('403 ')
  await t.client.resource(storageclasses).patch('std', { allowVolumeExpansion: true }, { type: 'merge' })
  expect(await grow('2Gi')).toBe('none')
  expect(await grow('500Mi')).toContain('field can not be less than status.capacity')
  for (const spec of [{ storageClassName: 'fast' }, { accessModes: ['ReadWriteMany'] }, { volumeName: 'a' }]) {
    const changed = claims().patch('grown', { spec }, { type: 'merge' })
    expect(await failure(changed)).toStartWith(spec.volumeName ? 'none' : '422 ')
  }
})

test('an ingress that names no class gets the newest default one', async () => {
  const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true' }
  await t.client
    .resource(ingressclasses)
    .create({ metadata: { name: 'nginx', annotations }, spec: { controller: 'x/y' } })
  const spec = { defaultBackend: { service: { name: 'web', port: { number: 80 } } } }
  const make = async (name: string, annotated?: Record<string, string>) => {
    const made = await t.client
      .resource(ingresses, 'default')
      .create({ metadata: { name, annotations: annotated }, spec })
    return made.spec?.ingressClassName
  }
  expect(await make('a')).toBe('nginx')
  expect(await make('b', { 'kubernetes.io/ingress.class': 'traefik' })).toBeUndefined()
})

const pod = (name: string, spec: Partial<PodSpec> = {}) =>
  t.client
    .resource(pods, 'default')
    .create({ metadata: { name }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } })

test('a pod carries the zone and region of its node', async () => {
  const place = { 'topology.kubernetes.io/zone': 'z1', 'topology.kubernetes.io/region': 'r1' }
  await t.client.resource(nodes).create({ metadata: { name: 'n1', labels: { ...place, other: 'x' } } })
  await pod('bound')
  const binding = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name: 'bound' },
    target: { kind: 'Node', name: 'n1' },
  }
  await t.client.resource(pods, 'default').createSubresource('bound', 'binding', binding)
  expect((await t.client.resource(pods, 'default').get('bound')).metadata?.labels).toEqual(place)
  expect((await pod('placed', { nodeName: 'n1' })).metadata?.labels).toEqual(place)
})

test('a pod needs what its class of runtimes needs, and the class must be there', async () => {
  expect(await failure(pod('unknown', { runtimeClassName: 'gvisor' }))).toBe(
    '403 pods "unknown" is forbidden: pod rejected: RuntimeClass "gvisor" not found',
  )
  expect(await failure(pod('costly', { overhead: { cpu: '1' } }))).toStartWith('403 ')
  const toleration = { key: 'sandbox', operator: 'Exists' }
  await t.client.resource(runtimeclasses).create({
    metadata: { name: 'gvisor' },
    handler: 'runsc',
    overhead: { podFixed: { memory: '100Mi' } },
    scheduling: { nodeSelector: { sandbox: 'yes' }, tolerations: [toleration] },
  })
  const tolerations = [{ ...toleration, effect: 'NoSchedule' }]
  const { spec } = await pod('sandboxed', { runtimeClassName: 'gvisor', nodeSelector: { disk: 'ssd' }, tolerations })
  expect(spec).toMatchObject({ overhead: { memory: '100Mi' }, nodeSelector: { disk: 'ssd', sandbox: 'yes' } })
  expect(spec?.tolerations?.filter(({ key }) => key === 'sandbox')).toEqual([toleration])
  const elsewhere = { runtimeClassName: 'gvisor', nodeSelector: { sandbox: 'no' } }
  expect(await failure(pod('elsewhere', elsewhere))).toContain('conflict: runtimeClass.scheduling.nodeSelector')
})

test('a pod can be applied again, though its file lacks what was filled in', async () => {
  const applied = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'applied' } } as const
  const toleration = { key: 'a', operator: 'Exists' }
  const inDefault = t.client.resource(pods, 'default')
  const apply = (image: string) => {
    const spec = { tolerations: [toleration], containers: [{ name: 'c', image }] }
    return inDefault.patch('applied', { ...applied, spec }, { type: 'apply', fieldManager: 'a' })
  }
  const made = await apply('i')
  expect(made.spec?.tolerations).toHaveLength(3)
  expect((await apply('j')).spec).toEqual({ ...made.spec!, containers: [{ ...made.spec!.containers[0]!, image: 'j' }] })
  const { priority: _, preemptionPolicy: __, ...spec } = made.spec!
  expect((await inDefault.update({ ...applied, spec })).spec).toEqual(made.spec!)
})

test('a new node takes no pods yet, and a limit range without a name gets one', async () => {
  const { spec } = await t.client.resource(nodes).create({ metadata: { name: 'fresh' } })
  expect(spec?.taints).toEqual([{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }])
  const { metadata } = await t.client.resource(limitranges, 'default').create({ metadata: {}, spec: { limits: [] } })
  expect(metadata?.name).toMatch(/^[-0-9a-f]{36}$/)
})

test('a copied PVC whose data source would be dropped is rejected, instead of beginning empty', async () => {
  await t.client.resource(storageclasses).create({ metadata: { name: 'ours' }, provisioner: 'volumes.skein.local' })
  const refusal = (spec: object) => failure(claims().create(claim('restored', { storageClassName: 'ours', ...spec })))
  const dataSource = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'first' }
  expect(await refusal({ dataSource: { kind: 'VolumeSnapshot', name: 'first' } })).toContain('with the apiGroup')
  expect(await refusal({ dataSourceRef: { ...dataSource, namespace: 'shop' } })).toContain('dataSourceRef.namespace')
  expect(await refusal({ dataSource })).toBe('none')
})
