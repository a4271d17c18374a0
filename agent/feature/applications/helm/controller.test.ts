import { afterEach, beforeEach, expect, test } from 'bun:test'
import { chartAuthor } from '../../../../api/admission/chart-author.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { authorAnnotation } from '../../../../api/object/user.ts'
import { deleteObject } from '../../../../api/resource/write/delete.ts'
import { createObject, updateObject } from '../../../../api/resource/write/write.ts'
import {
  clusterrolebindings,
  customresourcedefinitions,
  jobs,
  namespaces,
  rolebindings,
  roles,
  secrets,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { helmChart } from '../../../../test/fixtures/helm-chart.ts'
import { k3sBinding } from '../../../../test/fixtures/k3s-helm.ts'
import type { ControllerFactory } from '../../../control/controller-runtime/context.ts'
import { crdInstaller } from '../../../control/controller-runtime/crd-installer.ts'
import { SimulatedCluster } from '../../../control/test/cluster.ts'
import { addNodes, type Fate, fakeNode } from '../../../control/test/fake-worker.ts'
import { VirtualTime } from '../../../control/test/virtual-time.ts'
import { admissionPlugins } from './admission.ts'
import { controllers } from './controllers.ts'
import { helmCrds } from './settings.ts'
import {
  chartLabel,
  helmChartConfigs,
  helmCharts,
  helmNodeLabel,
  managedByAnnotation,
  readyConditionOf,
} from './shared/kind.ts'

const crd = 'helmcharts.helm.cattle.io'
const merge = { type: 'merge' } as const
let time: VirtualTime
let cluster: SimulatedCluster
let fate: Fate
let revokedId: string
/** The Job's name for each pod that has started. */
let started: Map<string, string>

const of = <T extends KubernetesObject>(ref: ResourceRef<T>) =>
  cluster.client.resource(ref, ref.namespaced ? 'shop' : undefined)
const created = async <T extends KubernetesObject>(ref: ResourceRef<T>) =>
  (await of(ref).list({ labelSelector: chartLabel })).items
const create = (spec = {}) => of(helmCharts).create(helmChart('shop', 'till', spec))
const bindingNames = async () => (await of(clusterrolebindings).list()).items.map(({ metadata }) => metadata!.name)
/** In virtual time. */
const settle = (ms = 20_000) => new Promise((resolve) => setTimeout(resolve, ms))
const ready = () => settle().then(async () => readyConditionOf(await of(helmCharts).get('till')))

beforeEach(async () => {
  // Virtual time does not wait for an import.
  await helmCrds.load()
  time = new VirtualTime(1)
  fate = 'succeed'
  revokedId = ''
  started = new Map()
  const fateOf = ({ metadata }: Pod) => {
    started.set(metadata!.uid!, metadata!.labels!['job-name']!)
    return fate
  }
  const featureControllers = [crdInstaller([helmCrds]), ...controllers].map(
    (factory): ControllerFactory =>
      (context) =>
        factory({ ...context, checkCredential: async ({ id }) => (id === revokedId ? 'revoked' : undefined) }),
  )
  cluster = await SimulatedCluster.start({ nodes: 0, clock: time, fateOf, featureControllers })
  cluster.api.registry.admission.add(
    chartAuthor({ authorize: () => ({ allowed: true, reason: '' }), rulesFor: () => [] }),
  )
  const node = fakeNode('one')
  node.metadata!.labels![helmNodeLabel] = 'true'
  await addNodes(cluster.client, [node])
  await of(namespaces).create({ metadata: { name: 'shop' } })
  await settle()
})

afterEach(async () => {
  await cluster.stop()
  time.restore()
})

test('a Job runs for each change of the values, and for nothing else', async () => {
  await create({
    valuesSecrets: [
      { name: 'values', keys: ['a'] },
      { name: 'optional', keys: ['a'], ignoreUpdates: true },
    ],
  })
  expect((await ready())?.message).toBe('spec.valuesSecrets: this namespace has no Secret values with the key a')
  await of(secrets).create({ metadata: { name: 'values' }, stringData: { a: 'a: 1' } })
  expect((await ready())?.status).toBe('True')
  expect([await created(rolebindings), await created(secrets)]).toEqual([[], []])
  await of(secrets).create({ metadata: { name: 'optional' }, stringData: { a: 'a: 1' } })
  await of(helmCharts).patch('till', { spec: { timeout: '10m' } }, merge)
  await cluster.changeLeader()
  await settle()
  expect(started.size).toBe(1)
  await of(secrets).patch('values', { stringData: { a: 'a: 2' } }, merge)
  await settle()
  await of(helmChartConfigs).create({
    ...helmChart('shop', 'till'),
    kind: 'HelmChartConfig',
    spec: { valuesContent: 'b: 1' },
  })
  await settle()
  expect(started.size).toBe(3)
})

test("a new leader keeps the running Job, which has only its namespace's permissions", async () => {
  fate = 'run'
  await create({ targetNamespace: 'kube-system' })
  await settle()
  await cluster.changeLeader()
  expect([(await ready())?.reason, started.size]).toEqual(['Installing', 1])
  expect(await created(rolebindings)).toMatchObject([{ roleRef: { name: 'admin' } }])
  expect(await created(clusterrolebindings)).toEqual([])
})

test('a pod that cannot start is reported', async () => {
  fate = 'pend'
  await create()
  await settle(120_000)
  expect((await ready())?.message).toContain('has not started')
})

const unmanaged = { metadata: { annotations: { 'helmcharts.helm.cattle.io/unmanaged': '' } } }

test.each<[string, boolean, () => Promise<unknown>]>([
  ['the HelmChart', true, () => of(helmCharts).delete('till')],
  ['it in the foreground', true, () => of(helmCharts).delete('till', { propagationPolicy: 'Foreground' })],
  [
    'an unmanaged one',
    false,
    () =>
      of(helmCharts)
        .patch('till', unmanaged, merge)
        .then(() => of(helmCharts).delete('till')),
  ],
  ['the CRD', false, () => of(customresourcedefinitions).delete(crd)],
  ['the namespace', false, () => of(namespaces).delete('shop')],
])('deleting %s uninstalls: %p', async (what, uninstalls, remove) => {
  await of(clusterrolebindings).create(k3sBinding('shop', 'till'))
  await create()
  await settle()
  await remove()
  await settle(60_000)
  // An unmanaged HelmChart may be on its way to another controller.
  if (what !== 'an unmanaged one') expect(await bindingNames()).not.toContain('helm-shop-till')
  expect([...started.values()]).toEqual(['helm-install-till', ...(uninstalls ? ['helm-delete-till'] : [])])
  expect([(await of(helmCharts).list()).items, await created(rolebindings), await created(jobs)]).toEqual([[], [], []])
})

test('a Job is told to keep the installed version, and to keep the data at an uninstall', async () => {
  const request = async () => JSON.parse(atob((await created(secrets))[0]!.data!['request.json']!))
  fate = 'run'
  await of(helmCharts).create({ metadata: { name: 'till' }, spec: { chart: 'till', repo: 'https://charts.test' } })
  await settle()
  expect(await request()).toMatchObject({ followsLatest: true, keepsVersion: true })
  await of(helmCharts).delete('till')
  await settle()
  expect(await request()).toMatchObject({ uninstall: true, keepsData: true })
})

test("another controller's CRD and HelmCharts are left alone until they are handed over", async () => {
  const setRevision = (revision: string | null) =>
    of(customresourcedefinitions).patch(
      crd,
      { metadata: { annotations: { 'skein.local/crd-revision': revision } } },
      merge,
    )
  const setManager = (name: string | null) =>
    of(helmCharts).patch('till', { metadata: { annotations: { [managedByAnnotation]: name } } }, merge)
  await setRevision(null)
  await create()
  await settle()
  await setManager('helm-controller')
  await setRevision('0')
  await settle()
  expect(started.size).toBe(0)
  await setManager(null)
  expect((await ready())?.status).toBe('True')
})

test("invalid fields are named, and a user's Secret is not overwritten", async () => {
  await of(secrets).create({ metadata: { name: 'helm-inputs-till' } })
  await create()
  expect((await ready())?.message).toContain('another Secret is named')
  const invalid = {
    bootstrap: true,
    jobImage: 'a',
    helmVersion: 'v2',
    timeout: '300',
    targetNamespace: '-a',
    chartContent: 'a',
    repo: 'file:///charts',
  }
  for (const [field, value] of Object.entries(invalid)) {
    await of(helmCharts).patch('till', { spec: { [field]: value } }, merge)
    expect((await ready())?.message).toStartWith(`spec.${field}: `)
  }
  expect(started.size).toBe(0)
})

test('deleting a HelmChart keeps the bindings of an administrator and of another namespace', async () => {
  await of(clusterrolebindings).create({ ...k3sBinding('shop', 'till'), metadata: { name: 'helm-shop-till' } })
  await of(clusterrolebindings).create(k3sBinding('shop-two', 'till'))
  for (const name of ['till', 'two-till']) {
    await of(helmCharts).create(helmChart('shop', name))
    await settle()
    await of(helmCharts).delete(name)
    await settle()
    expect(await bindingNames()).toContain(`helm-shop-${name}`)
  }
})

test('deleting or imitating a finished Job grants nothing, but a return to the installed values runs one', async () => {
  await create()
  await settle()
  const { name, labels, ownerReferences } = (await created(jobs))[0]!.metadata!
  fate = 'run'
  await of(jobs).delete(name!, { propagationPolicy: 'Background' })
  expect([(await ready())?.status, await created(jobs)]).toEqual(['True', []])
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'c' }] } }
  await of(jobs).create({ metadata: { name, labels, ownerReferences }, spec: { suspend: true, template } })
  expect([(await ready())?.status, await created(rolebindings)]).toEqual(['True', []])
  for (const valuesContent of ['a: 1', null]) {
    await of(helmCharts).patch('till', { spec: { valuesContent } }, merge)
    expect((await ready())?.reason).toBe('Installing')
  }
})

test.each([helmCharts, helmChartConfigs])(
  "revoking a $kind's author stops its Job until somebody takes over",
  async (ref) => {
    const annotateAs = async (id: string) => {
      const { registry } = cluster.api
      const context = { user: { name: 'ann', groups: [], credential: { name: 'ann', id } }, warn() {} }
      const { object } = await updateObject(
        registry,
        { definition: registry.definitionOf(ref), namespace: 'shop', name: 'till', context },
        {
          subresource: '',
          verb: 'update',
          compute: (one) => ({ ...one, metadata: { ...one.metadata, annotations: { [authorAnnotation]: 'forged' } } }),
        },
      )
      return object.metadata.annotations?.[authorAnnotation]
    }
    fate = 'run'
    await of(helmChartConfigs).create({ ...helmChart('shop', 'till'), kind: 'HelmChartConfig', spec: {} })
    await create()
    expect(await annotateAs('a1')).toBe('{"name":"ann","id":"a1"}')
    await settle(200_000)
    revokedId = 'a1'
    expect((await ready())?.message).toStartWith(`revoked: review the ${ref.kind},`)
    expect([await created(jobs), await created(rolebindings)]).toEqual([[], []])
    fate = 'succeed'
    await annotateAs('a2')
    await settle()
    revokedId = 'a2'
    await cluster.changeLeader()
    expect((await ready())?.status).toBe('True')
    await of(helmCharts).delete('till')
    await settle()
    expect([...started.values()].at(-1)).toBe('helm-delete-till')
  },
)

test('a HelmChart over its budget keeps its release, and can be deleted', async () => {
  await create()
  await settle()
  await of(secrets).create({ metadata: { name: 'values' }, stringData: { a: 'a'.repeat(100_000) } })
  await of(helmCharts).patch(
    'till',
    { spec: { valuesSecrets: [{ name: 'values', keys: Array(60).fill('a') }] } },
    merge,
  )
  expect((await ready())?.message).toContain('expands to more than 2,000,000 bytes')
  expect(started.size).toBe(1)
  await of(helmCharts).delete('till')
  await settle()
  expect((await of(helmCharts).list()).items).toEqual([])
})

test.each([{ conditions: 'a' }, { conditions: [null, { type: 'Ready', message: { a: 1 } }] }])(
  'the status %j is refused, and is replaced if an earlier release stored it',
  async (status) => {
    const spoil = () => of(helmCharts).patch('till', { status }, merge, 'status')
    const { spec } = await of(customresourcedefinitions).get(crd)
    await create()
    await of(helmCharts).patch('till', unmanaged, merge)
    await expect(spoil()).rejects.toMatchObject({ code: 422 })
    const untyped = [{ op: 'remove', path: '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties' }]
    await of(customresourcedefinitions).patch(crd, untyped, { type: 'json' })
    await settle()
    expect(readyConditionOf({ ...(await spoil()), metadata: {} })).toBeUndefined()
    await of(customresourcedefinitions).patch(crd, { spec }, merge)
    await settle()
    await of(helmCharts).patch('till', { metadata: { annotations: null } }, merge)
    expect((await ready())?.status).toBe('True')
  },
)

test.each([helmCharts, helmChartConfigs])(
  'editors cannot change the Secret that has the values of a $kind',
  async (ref) => {
    const { registry } = cluster.api
    for (const plugin of admissionPlugins(registry)) registry.admission.add(plugin)
    const grant = async (name: string, apiGroup: string, resource: string) => {
      await of(roles).create({
        metadata: { name },
        rules: [{ apiGroups: [apiGroup], resources: [resource], verbs: ['*'] }],
      })
      const roleRef = { apiGroup: roles.group, kind: 'Role', name }
      await of(rolebindings).create({ metadata: { name }, roleRef, subjects: [{ kind: 'User', name }] })
    }
    await grant('editor', '', 'secrets')
    await grant('owner', roles.group, 'rolebindings')
    await grant('pipeline', helmCharts.group, 'helmcharts')
    const spec = { valuesSecrets: [{ name: 'values', keys: ['a'], ignoreUpdates: true }] }
    await create(ref === helmCharts ? spec : {})
    if (ref !== helmCharts) await of(helmChartConfigs).create({ metadata: { name: 'till' }, spec })
    const write = (name: string, stringData: object) => {
      const context = { user: { name, groups: [] }, warn() {} }
      const target = { definition: registry.definitionOf(secrets), namespace: 'shop', name: 'values', context }
      const compute = (stored: object = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'values' } }) =>
        structuredClone({ ...stored, stringData }) as never
      const written = registry.view().get(secrets, 'shop', 'values')
        ? updateObject(registry, target, { subresource: '', compute, verb: 'update' })
        : createObject(registry, target, () => compute())
      return written.then(
        () => 'written',
        ({ message }) => message,
      )
    }
    expect(await write('editor', { a: 'a: 1' })).toContain('values of the HelmChart till')
    expect([await write('owner', { a: 'a: 2' }), await write('pipeline', { a: 'a: 3' })]).toEqual([
      'written',
      'written',
    ])
    expect(await write('editor', { a: 'a: 4' })).toContain('values of the HelmChart till')
    expect(await write('editor', { other: 'b' })).toBe('written')
    const context = { user: { name: 'editor', groups: [] }, warn() {} }
    const deletion = deleteObject(
      registry,
      { definition: registry.definitionOf(secrets), namespace: 'shop', name: 'values', context },
      {},
    )
    expect(await deletion.catch(String)).toContain('values of the HelmChart till')
  },
)
