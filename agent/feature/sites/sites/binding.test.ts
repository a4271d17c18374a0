import { expect, test } from 'bun:test'
import {
  bindingLabels,
  boundSiteLabel,
  boundSiteOf,
  protectLabel,
  siteLabel,
  verdictAnnotation,
} from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { objectKey } from '../../../../api/resource/cache/key.ts'
import { createObject, updateObject } from '../../../../api/resource/write/write.ts'
import {
  clusterrolebindings,
  clusterroles,
  daemonsets,
  namespaces,
  nodes,
  pods,
  services,
} from '../../../../api/schema/generated/resources.ts'
import {
  unboundReplicasAnnotation,
  unboundReplicasOf,
} from '../../../control/controller/deployment/unbound-replicas.ts'
import { verdictFor } from '../../../control/controller-runtime/away-pods.ts'
import { renameSite, showSite } from './admin.ts'
import { admissionPlugins } from './admission.ts'
import { protectAll } from './run-protect-all.ts'
import { bindingRefusal, unbindingRefusal } from './site-admission/binding-rules.ts'
import { SiteSettings } from './site-settings.ts'
import { siteLab } from './test/site-lab.ts'

const containers = [{ name: 'main', image: 'till' }]

async function guardedLab() {
  const lab = await siteLab()
  const { registry } = lab.api
  for (const plugin of admissionPlugins(registry)) registry.admission.add(plugin)
  await lab.untilSites('site-a*:a,b site-c:c,d')
  await lab.client.resource(namespaces).create({ metadata: { name: 'till' } })
  const label = (labels: object, name = 'till') =>
    lab.client.resource(namespaces).patch(name, { metadata: { labels } }, { type: 'merge' })
  return { ...lab, registry, label, bind: (site: string | null) => label({ [siteLabel]: site }) }
}

test('a binding needs no pod elsewhere; it then confines DaemonSets and prevents a rename', async () => {
  await using lab = await guardedLab()
  const { client, bind } = lab
  await client.resource(pods, 'till').create({ metadata: { name: 'web' }, spec: { containers, nodeName: 'c' } })
  await expect(bind('typo')).rejects.toThrow('the pod web is on c')
  await expect(bind('')).rejects.toThrow('lower-case')
  await bind('site-c')
  await expect(bind('site-a')).rejects.toThrow('the pod web is on c, outside the site')
  expect((await showSite(client, [], 'site-c')).namespaces).toEqual(['till'])

  const labels = { app: 'scale' }
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
  await client.resource(daemonsets, 'till').create({ metadata: { name: 'scale' }, spec })
  const desired = async () => (await client.resource(daemonsets, 'till').get('scale')).status?.desiredNumberScheduled
  await lab.until(desired)
  expect(await desired()).toBe(2)

  const rename = () => renameSite(client, new SiteSettings([], lab.registry.view()), 'site-c', 'shop')
  await expect(rename()).rejects.toThrow('kubectl label namespace till skein.local/site-')
  await bind(null)
  await lab.until(async () => (await desired()) === 4)
  await rename()
}, 30_000)

test('a user needs the permission to use the site', async () => {
  await using lab = await guardedLab()
  const { client, registry } = lab
  const metadata = { name: 'shop' }
  const rules = [{ apiGroups: ['skein.local'], resources: ['sites'], resourceNames: ['site-c'], verbs: ['use'] }]
  await client.resource(clusterroles).create({ metadata, rules })
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', ...metadata }
  await client.resource(clusterrolebindings).create({ metadata, roleRef, subjects: [{ kind: 'User', name: 'ann' }] })
  const context = { user: { name: 'ann', groups: [] }, warn() {} }
  const create = (site: string) =>
    createObject(registry, { definition: registry.definitionOf(namespaces), namespace: '', context }, () => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'ann', labels: { [siteLabel]: site } },
    }))
  await expect(create('site-a')).rejects.toThrow('needs the verb "use"')
  await create('site-c')
}, 30_000)

test('a binding warns that addresses may change, a replacement keeps it, and removing its label warns', async () => {
  await using lab = await guardedLab()
  const { client, registry } = lab
  await client
    .resource(services, 'till')
    .create({ metadata: { name: 'web' }, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } })
  const warnings: string[] = []
  const context = {
    user: { name: 'admin', groups: ['system:masters'] },
    warn: (text: string) => void warnings.push(text),
  }
  const target = { definition: registry.definitionOf(namespaces), namespace: '', name: 'till', context }
  for (const labels of [bindingLabels('site-c'), {}, { [boundSiteLabel]: 'site-c' }])
    await updateObject(registry, target, {
      verb: 'update',
      subresource: '',
      compute: (one) => ({ ...structuredClone(one), metadata: { ...one.metadata, labels } }),
    })
  expect(warnings).toEqual([
    expect.stringContaining('addresses may change'),
    expect.stringContaining('stays protected'),
    expect.stringContaining('no longer protected'),
  ])
}, 30_000)

test('a label from an earlier release binds nothing until it is confirmed', async () => {
  await using lab = await guardedLab()
  const stored = await lab.client.resource(namespaces).get('till')
  const value = Buffer.from(
    JSON.stringify({
      ...stored,
      metadata: { ...stored.metadata, resourceVersion: undefined, labels: { [siteLabel]: 'site-c' } },
    }),
  )
  const changes = [{ key: objectKey(namespaces, '', 'till'), value }]
  await lab.membership.change('join', () => ({ changes, preconditions: [], value: undefined }))
  await lab.until(() => lab.controller.bindingWarnings.length === 1)
  expect(boundSiteOf(await lab.label({ team: 'sales' }))).toBeUndefined()
  expect(boundSiteOf(await lab.label({ [boundSiteLabel]: 'site-c' }))).toBe('site-c')
  await lab.until(() => lab.controller.bindingWarnings.length === 0)
}, 30_000)

function viewOf(objects: Record<string, object[]>, verdict?: string): Parameters<typeof bindingRefusal>[0] {
  const node = {
    metadata: { name: 'c', labels: { [siteLabel]: 'shop' }, annotations: { [verdictAnnotation]: verdict } },
  }
  const list = (ref: { resource: string }) =>
    (ref === nodes ? [node, ...(objects.nodes ?? [])] : (objects[ref.resource] ?? [])) as never[]
  return { list, get: (ref) => list(ref).map((object) => ({ object, key: '', revision: 1 }))[0] }
}

const claim = { namespace: 'till', name: 'orders' }
const onA = {
  required: { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a'] }] }] },
}

test.each<[string, Record<string, object[]>]>([
  ['accepted', { volumes: [{ spec: { claim }, status: { primary: 'c' } }] }],
  ['orders is on a', { volumes: [{ spec: { claim }, status: { primary: 'a' } }] }],
  ['can mount', { persistentvolumes: [{ spec: { claimRef: claim, nodeAffinity: onA }, status: { phase: 'Bound' } }] }],
  ['could still be scheduled', { pods: [{ metadata: claim, spec: {} }], nodes: [{ metadata: { name: 'a' } }] }],
  ['accepted', { pods: [{ metadata: claim, spec: {} }] }],
  ['accepted', { pods: [{ spec: { nodeName: 'a' }, status: { phase: 'Succeeded' } }] }],
])('binding: %s', (expected, objects) => {
  expect(bindingRefusal(viewOf(objects), 'till', 'shop') ?? 'accepted').toContain(expected)
})

test('system namespaces are not bound, and silence alone does not allow unbinding', () => {
  expect(bindingRefusal(viewOf({}), 'kube-system', 'shop')).toContain('whole cluster')
  for (const verdict of ['cut-off', 'lost'])
    expect(unbindingRefusal(viewOf({}, verdict), 'shop')).toContain('skein site lost')
  expect(unbindingRefusal(viewOf({ sites: [{ spec: { lost: true } }] }, 'lost'), 'shop')).toBeUndefined()
})

test('the cluster neither places nor replaces the pods of a bound namespace while its site is away', () => {
  const annotations = { [unboundReplicasAnnotation]: '{"till":2}' }
  const namespace = { metadata: { labels: bindingLabels('shop'), annotations } }
  const leftToOthers = (site: string): number => unboundReplicasOf({ metadata: { uid: 'till' } }, namespace, site)
  expect([leftToOthers('shop'), leftToOthers('depot')]).toEqual([0, 2])
  const lost = { metadata: { annotations: { [verdictAnnotation]: 'lost' } } }
  expect([verdictFor({}, lost, true), verdictFor({}, lost, false)]).toEqual(['cut-off', 'lost'])
})

test('protect --all covers new namespaces, also those of a tenant, until they decline or it is turned off', async () => {
  await using lab = await guardedLab()
  const { client, registry, label } = lab
  const all = (request: object) => protectAll(client, request, false)
  const warnings: string[] = []
  const context = { user: { name: 'tenant', groups: [] }, warn: (text: string) => void warnings.push(text) }
  const target = { definition: registry.definitionOf(namespaces), namespace: '', context }
  const create = async (name: string, labels = {}) => {
    await createObject(registry, target, () => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } }))
    return boundSiteOf(await client.resource(namespaces).get(name))
  }
  await expect(all({})).rejects.toThrow('the servers are in the sites site-a, site-c: choose one with --site')
  expect(await create('local', { [protectLabel]: 'false' })).toBeUndefined()
  await create('skein-stack-old')
  expect(await all({ site: 'site-a' })).toMatchObject({ namespaces: ['till'], unprotected: [] })
  expect(await all({})).toMatchObject({ steps: [], unprotected: [] })

  expect(await create('new')).toBe('site-a')
  expect(warnings).toEqual([expect.stringContaining('its pods run only there')])
  await expect(create('other', { [siteLabel]: 'site-c' })).rejects.toThrow('needs the verb "use"')
  await expect(create('typo', { [protectLabel]: 'no' })).rejects.toThrow('can only be "false"')
  expect(await create('kube-addon')).toBeUndefined()
  expect(await create('skein-stack-new')).toBeUndefined()
  expect(await create('project', { 'skein.local/compose-project': 'project' })).toBeUndefined()
  expect(await all({})).toMatchObject({
    namespaces: ['new', 'till'],
    unprotected: [expect.stringContaining('namespace project: a Compose project')],
  })
  await expect(renameSite(client, new SiteSettings([], registry.view()), 'site-a', 'office')).rejects.toThrow(
    'run skein protect --all --off',
  )
  expect(await create('declined', { [protectLabel]: 'false' })).toBeUndefined()
  expect(boundSiteOf(await label({ [siteLabel]: null }, 'new'))).toBe('site-a')
  expect(boundSiteOf(await label({ [siteLabel]: 'site-c' }, 'new'))).toBe('site-c')
  expect(boundSiteOf(await label({ [protectLabel]: 'false' }, 'new'))).toBeUndefined()

  await all({ off: true })
  // As after applying the export of another cluster.
  await client.resource(sites).create({ metadata: { name: 'gone' }, spec: { protectsNamespaces: true } })
  expect(await create('later')).toBeUndefined()
  await label({ [siteLabel]: 'gone' })
  await expect(all({})).rejects.toThrow(`kubectl label node --all --overwrite ${siteLabel}=gone`)
}, 30_000)
