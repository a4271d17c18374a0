import { afterEach, beforeEach, expect, test } from 'bun:test'
import { NodeGraph } from '../../../../../api/auth/node/node-graph.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { trailersText } from '../../../../../api/object/trailers.ts'
import {
  persistentvolumeclaims as claims,
  customresourcedefinitions,
  namespaces,
  pods,
  secrets,
  services,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import { helmCharts } from '../../../applications/helm/index.ts'
import { admissionPlugins } from '../../volumes/flux-pruning.ts'
import { awaitedUndo } from '../model/reconcilers.ts'
import { claim, claimSpec, namespace, statefulSet, VolumeCluster } from '../test/volume-cluster.ts'
import { pruningRisks } from './risks.ts'

const labels = { 'kustomize.toolkit.fluxcd.io/name': 'apps' }
const name = 'data-db-0'
let t: VolumeCluster
beforeEach(async () => {
  t = await VolumeCluster.start()
})
afterEach(() => t.stop())

const flux = (ref: ResourceRef) =>
  t.cluster.api
    .client('system:serviceaccount:flux-system:kustomize-controller')
    .resource(ref as ResourceRef<ApiObject>, ref.namespaced ? namespace : undefined)
const apply = async (ref: ResourceRef, object: object) => {
  await flux(ref).create(object as ApiObject)
  await t.settle()
}
const awaited = async (pvc = name) => awaitedUndo(await t.of(claims).get(pvc))
const phase = async (pvc = name) => (await t.of(claims).get(pvc)).status?.phase

/** Returns the volume and the revision of the namespace's deletion. */
async function installAndDelete(storageClass?: string): Promise<[string, number]> {
  await t.patch(namespaces, namespace, { metadata: { labels } })
  await apply(statefulsets, statefulSet({ replicas: 1 }, storageClass))
  return [await t.volumeOf(name), await t.delete(namespaces, namespace)]
}

async function reinstall(storageClass?: string, metadata: object = { labels }): Promise<void> {
  await apply(namespaces, { metadata: { name: namespace, ...metadata } })
  await apply(statefulsets, statefulSet({ replicas: 1 }, storageClass))
}

test.each(['local-path', 'kept'])('a reinstalled namespace waits, and one undo returns its %s volume', async (kind) => {
  const [volume, revision] = await installAndDelete(kind)
  await reinstall(kind, { labels: { ...labels, commit: 'later' } })
  expect([await phase(), await awaited()]).toEqual(['Pending', revision])
  expect((await t.reverse({ revision })).obstacles).toEqual([])
  expect([await phase(), await awaited(), t.data()]).toEqual(['Bound', undefined, [volume]])
})

test('a waiting PVC that names no class gets the class of its predecessor', async () => {
  await installAndDelete('kept')
  await apply(namespaces, { metadata: { name: namespace, labels } })
  await apply(claims, { metadata: { name }, spec: { ...claimSpec(), storageClassName: undefined } })
  expect((await t.of(claims).get(name)).spec!.storageClassName).toBe('kept')
})

test('one PVC gets its data back after another of the namespace has started afresh', async () => {
  const cache = claim('cache', undefined, { labels })
  await apply(claims, cache)
  const [volume, revision] = await installAndDelete()
  await reinstall()
  await apply(claims, cache)
  await t.delete(claims, 'cache')
  await apply(claims, cache)
  const fresh = await t.volumeOf('cache')
  expect((await t.reverse({ revision })).unfinished).toMatchObject([{ name: 'cache' }])
  expect([await phase(), t.data()]).toEqual(['Bound', [volume, fresh].sort()])
})

test('the PVC still waits for the first deletion after a second one, and a restore also returns the data', async () => {
  const [volume, revision] = await installAndDelete()
  await reinstall()
  await t.delete(namespaces, namespace)
  await reinstall()
  expect(await awaited()).toBe(revision)
  await t.reverse({ to: { revision: revision - 1 }, namespace })
  expect([await phase(), t.data()]).toEqual(['Bound', [volume]])
})

test('on an edge node, a volume that has come back from the trash comes back a second time', async () => {
  t.isEdge = true
  const [volume, first] = await installAndDelete()
  await reinstall()
  // An edge node spares the volume only if it may read the PVC.
  const graph = new NodeGraph(t.cluster.api.registry.view(), 'node-0')
  expect(graph.storesClaim(namespace, name)).toBe(true)
  await t.reverse({ revision: first })
  const revision = await t.delete(namespaces, namespace)
  await reinstall()
  expect([await phase(), await awaited()]).toEqual(['Pending', revision])
  await t.reverse({ revision })
  expect([await phase(), t.data()]).toEqual(['Bound', [volume]])
})

test('the PVC waits while the node with the trash is off, and the undo can be repeated', async () => {
  const [volume, revision] = await installAndDelete()
  await t.stopProvisioner()
  await reinstall()
  expect((await t.reverse({ revision })).obstacles[0]?.message).toContain('does not respond')
  expect(await awaited()).toBe(revision)
  t.startProvisioner()
  await t.reverse({ revision })
  expect([await phase(), t.data()]).toEqual(['Bound', [volume]])
})

test('deleting a PVC by name starts afresh, whether it waits or is in use', async () => {
  const volumes = [(await installAndDelete())[0]]
  await reinstall()
  await t.delete(claims, name)
  volumes.push(await t.volumeOf(name))
  await t.delete(statefulsets, 'db')
  await t.delete(claims, name)
  await apply(statefulsets, statefulSet({ replicas: 1 }))
  volumes.push(await t.volumeOf(name))
  expect([await phase(), new Set(volumes).size, t.trash.list().length]).toEqual(['Bound', 3, 2])
})

test.each([
  ['an undo', true],
  ['deleting the new PVC', false],
])('a PVC whose deletion was undone while it was Terminating waits for %s', async (_, isUndone) => {
  await t.create(statefulsets, statefulSet({ replicas: 1 }))
  const volume = await t.volumeOf(name)
  const revision = await t.delete(claims, name)
  await t.reverse({ revision })
  await t.delete(pods, 'db-0')
  expect([await phase(), await awaited()]).toEqual(['Pending', revision])
  await (isUndone ? t.reverse({ revision }) : t.delete(claims, name))
  expect([await phase(), (await t.volumeOf(name)) === volume]).toEqual(['Bound', isUndone])
})

test.each(['has no reconciler', 'was purged'])('a namespace that %s starts empty', async (why) => {
  const [volume] = await installAndDelete()
  if (why === 'was purged') await t.trash.purge(volume)
  await reinstall(undefined, why === 'was purged' ? { labels } : {})
  expect(await phase()).toBe('Bound')
  expect(t.data()).not.toContain(volume)
})

test('a PVC that Flux pruned waits when Flux creates it again, but not when a person does', async () => {
  const prune = async () => {
    await flux(claims).delete('a')
    await t.settle()
  }
  await apply(claims, claim('a', undefined, { labels }))
  const volume = await t.volumeOf('a')
  await prune()
  await apply(claims, claim('a', undefined, { labels }))
  await t.reverse({ revision: await awaited('a') })
  expect([await phase('a'), t.data()]).toEqual(['Bound', [volume]])
  await prune()
  await t.create(claims, claim('a', undefined, { labels }))
  expect(await phase('a')).toBe('Bound')
  expect(t.data()).not.toContain(volume)
})

test('the PVC of a reconciled StatefulSet waits in a namespace without labels', async () => {
  const [volume, revision] = await installAndDelete()
  await apply(namespaces, { metadata: { name: namespace } })
  const annotations = { 'argocd.argoproj.io/tracking-id': 'shop:apps/StatefulSet:shop/db' }
  await apply(statefulsets, { ...statefulSet({ replicas: 1 }), metadata: { name: 'db', annotations } })
  expect(await awaited()).toBe(revision)
  await t.reverse({ revision })
  expect([await phase(), t.data()]).toEqual(['Bound', [volume]])
})

test("an operator that copies its owner's labels can replace a PVC", async () => {
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Database', name: 'db', uid: 'db' }]
  await apply(claims, claim('a', undefined, { labels, ownerReferences }))
  await flux(claims).delete('a')
  await t.settle()
  await apply(claims, claim('a', undefined, { labels, ownerReferences }))
  expect(await phase('a')).toBe('Bound')
})

async function createChart() {
  const { group, resource, kind } = helmCharts
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }]
  await t.create(customresourcedefinitions, {
    metadata: { name: `${resource}.${group}` },
    spec: { group, scope: 'Namespaced', names: { plural: resource, kind }, versions },
  })
  const charts = t.cluster.client.resource(helmCharts, 'kube-system')
  const chart = { apiVersion: `${group}/v1`, kind, metadata: { name: 'db' }, spec: { targetNamespace: namespace } }
  await charts.create(chart as never)
  return { charts, chart }
}

test.each([
  ['Helm', 'Pending'],
  ['kubectl', 'Bound'],
])("if a person deletes a HelmChart's PVC with %s, the chart's next PVC is %s", async (tool, expected) => {
  await createChart()
  const pvc = claim('a', undefined, {
    annotations: { 'meta.helm.sh/release-name': 'db', 'volume.kubernetes.io/selected-node': 'node-0' },
  })
  await apply(claims, pvc)
  const [volume, revision] = [await t.volumeOf('a'), await t.delete(claims, 'a')]
  t.past.operations.find((one) => one.revision === revision)!.message += trailersText({ tool })
  await apply(claims, pvc)
  expect(await phase('a')).toBe(expected)
  if (expected === 'Bound') return
  await t.reverse({ revision })
  expect([await phase('a'), t.data()]).toEqual(['Bound', [volume]])
})

test.each([
  ['stays', 'Pending'],
  ['returns by an undo', 'Pending'],
  ['is applied again', 'Bound'],
])('if the stack of a deleted namespace %s, its PVC is %s', async (what, expected) => {
  const stacks = { group: 'skein.local', version: 'v1', resource: 'sitestacks', kind: 'SiteStack', namespaced: false }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  await t.create(customresourcedefinitions, {
    metadata: { name: 'sitestacks.skein.local' },
    spec: { group: stacks.group, scope: 'Cluster', names: { plural: stacks.resource, kind: stacks.kind }, versions },
  })
  const stack = { apiVersion: 'skein.local/v1', kind: stacks.kind, metadata: { name: 'pos' } }
  await t.create(stacks, stack)
  await installAndDelete()
  if (what !== 'stays') {
    const revision = await t.delete(stacks, 'pos')
    await (what === 'is applied again' ? t.create(stacks, stack) : t.reverse({ revision }))
  }
  await reinstall(undefined, { labels: { 'skein.local/site-stack': 'pos' } })
  expect(await phase()).toBe(expected)
})

test.each([
  ['stays', 'Pending'],
  ['is applied again', 'Bound'],
  ['is deleted, and a script runs Helm', 'Bound'],
])('if the HelmChart of a deleted namespace %s, its PVC is %s', async (what, expected) => {
  const { charts, chart } = await createChart()
  await apply(statefulsets, statefulSet({ replicas: 1 }))
  const [volume, revision] = [await t.volumeOf(name), await t.delete(namespaces, namespace)]
  if (what !== 'stays') await charts.delete('db')
  if (what === 'is applied again') await charts.create(chart as never)
  await apply(namespaces, { metadata: { name: namespace } })
  const annotations = { 'meta.helm.sh/release-name': 'db' }
  await apply(statefulsets, { ...statefulSet({ replicas: 1 }), metadata: { name: 'db', annotations } })
  expect(await phase()).toBe(expected)
  if (expected === 'Bound')
    expect((await t.reverse({ revision })).obstacles[0]?.message).toContain(`skein volumes undelete ${volume}`)
  else {
    await t.reverse({ revision })
    expect([await phase(), t.data()]).toEqual(['Bound', [volume]])
  }
})

test("the data returns with its chart's password and its pool address, but without Helm's old records", async () => {
  async function install(password: string, ip: string, version: number): Promise<void> {
    const ofChart = { 'meta.helm.sh/release-name': 'db' }
    await apply(secrets, { metadata: { name: 'db', annotations: ofChart }, stringData: { password } })
    await apply(secrets, { metadata: { name: `v${version}`, labels: { name: 'db' } }, type: 'helm.sh/release.v1' })
    const annotations = { 'metallb.io/ip-allocated-from-pool': 'lan' }
    const spec = { type: 'LoadBalancer', loadBalancerClass: 'example.com/other', ports: [{ port: 5432 }] }
    await apply(services, { metadata: { name: 'db', annotations }, spec })
    await flux(services).patch('db', { status: { loadBalancer: { ingress: [{ ip }] } } }, { type: 'merge' }, 'status')
  }
  await install('first', '192.0.2.1', 7)
  const [, revision] = await installAndDelete()
  await reinstall()
  await install('second', '192.0.2.2', 1)
  await t.reverse({ revision })
  const { items } = await t.of(secrets).list()
  expect(items.map(({ metadata }) => metadata.name)).toEqual(['db', 'v1'])
  expect(items[0]!.data).toEqual({ password: btoa('first') })
  expect((await t.of(services).get('db')).metadata.annotations?.['skein.local/former-addresses']).toBe('192.0.2.1')
})

test('Flux is told not to prune namespaces and PVCs, unless they allow it', async () => {
  const prune = 'kustomize.toolkit.fluxcd.io/prune'
  const markOf = async (ref: ResourceRef, object: object) =>
    (await flux(ref).create(object as ApiObject)).metadata.annotations?.[prune]
  expect(await markOf(claims, claim('earlier', undefined, { labels }))).toBeUndefined()
  const risks = () => pruningRisks(t.cluster.api.registry.view()).risks
  expect(risks()).toMatchObject([{ subject: namespace }])
  for (const plugin of admissionPlugins()) t.cluster.api.registry.admission.add(plugin)
  expect(await markOf(claims, claim('unprotected', undefined, { labels }))).toBe('disabled')
  const created = await t.cluster.client.resource(namespaces).create({ metadata: { name: 'new', labels } })
  expect(created.metadata!.annotations?.[prune]).toBe('disabled')
  await t.patch(claims, 'earlier', { metadata: { labels: { edited: 'true' } } })
  expect(risks()).toEqual([])
  await t.patch(namespaces, namespace, { metadata: { labels: { ...labels } } })
  expect((await t.of(namespaces).get(namespace)).metadata.annotations?.[prune]).toBe('disabled')
  expect(await markOf(claims, claim('manual'))).toBeUndefined()
  expect(await markOf(claims, claim('cache', undefined, { labels, annotations: { [prune]: 'enabled' } }))).toBe(
    'enabled',
  )
})
