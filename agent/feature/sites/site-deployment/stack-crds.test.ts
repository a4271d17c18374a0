import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { chartAuthor } from '../../../../api/admission/chart-author.ts'
import { RbacAuthorizer } from '../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../api/auth/rbac-source.ts'
import { authorAnnotation } from '../../../../api/object/user.ts'
import { updateObject } from '../../../../api/resource/write/write.ts'
import { customresourcedefinitions, secrets } from '../../../../api/schema/generated/resources.ts'
import { chartArchive, sampleCrd } from '../../../../test/fixtures/helm-chart.ts'
import { VirtualTime } from '../../../control/test/virtual-time.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { helmCrds } from '../../applications/helm/settings.ts'
import * as pull from './crds/pull.ts'
import { siteStackCrds } from './settings.ts'
import { type SiteStackSpec, siteStacks, stackLabel } from './shared/stack.ts'
import { StackCluster } from './test/stack-cluster.ts'

const till = sampleCrd('Till')
const text = (...objects: object[]): string => objects.map((one) => JSON.stringify(one)).join('\n---\n')
const manifestsOf = (...crds: object[]): SiteStackSpec => ({
  manifests: text(...crds, { apiVersion: 'example.com/v1', kind: 'Till', metadata: { name: 'a' } }),
})
const chartOf = (...crds: object[]): SiteStackSpec => ({
  chart: { content: chartArchive('1.0.0', 'shop', { 'crds/all.yaml': text(...crds) }).toString('base64') },
})
const settle = () => new Promise((resolve) => setTimeout(resolve, 10_000))
let time: VirtualTime
let password: string | undefined
let t: StackCluster
let authorizer: RbacAuthorizer

beforeEach(async () => {
  await Promise.all([siteStackCrds.load(), helmCrds.load()])
  time = new VirtualTime(1)
  t = await StackCluster.start(
    ['a'],
    { clock: time, fateOf: () => 'succeed' },
    {
      checkCredential: async ({ name }) => (name === 'former-admin' ? 'revoked' : undefined),
      providedCredentials: async () => ({ credentials: password ? [{ username: 'AWS', password }] : [], problems: [] }),
    },
  )
  authorizer = new RbacAuthorizer(rbacSource(t.cluster.api.registry))
  t.cluster.api.registry.admission.add(chartAuthor(authorizer))
  await t.create({ ...manifestsOf(), paused: true })
})

afterEach(async () => {
  await t.cluster.stop()
  time.restore()
})

/** Replaces the spec as this user, and returns the rollout's message. */
async function write(name: string, spec: SiteStackSpec, author?: string): Promise<string> {
  const { registry } = t.cluster.api
  const context = { user: { name, groups: name.endsWith('admin') ? ['system:masters'] : [] }, warn() {} }
  const annotated = author && { annotations: { [authorAnnotation]: author } }
  await updateObject(
    registry,
    { definition: registry.definitionOf(siteStacks), namespace: '', name: 'shop', context },
    {
      verb: 'update',
      subresource: '',
      compute: (one) =>
        structuredClone({
          ...one,
          metadata: { ...one.metadata, ...annotated },
          spec: { maxWaveSize: 5, progressDeadlineSeconds: 600, ...spec },
        }),
    },
  )
  await settle()
  return (await t.status())!.message
}

const created = async () => (await t.of(customresourcedefinitions).list({ labelSelector: stackLabel })).items

function helmMayCreate(resource: string, namespace = 'shop-a', group = 'example.com'): boolean {
  const user = { name: 'system:serviceaccount:skein-stack-shop:helm-shop-a', groups: [] }
  const rest = { isResource: true, version: 'v1', subresource: '', name: '', path: '' }
  return authorizer.authorize({ user, verb: 'create', group, resource, namespace, ...rest }).allowed
}

test.each([
  ['manifests', manifestsOf],
  ['a chart', chartOf],
])('the CRDs of %s are created once, and never changed or deleted', async (_, specOf) => {
  const foreign = await t.of(customresourcedefinitions).create(sampleCrd('Order', 'newer'))
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Namespace', name: 'gone', uid: 'gone' }]
  expect(await write('admin', specOf({ ...till, metadata: { ...till.metadata, ownerReferences } }))).toBe(
    'all sites are ready',
  )
  expect((await t.of(helmCharts).list()).items[0]!.spec!.valuesContent).not.toContain(till.kind)
  const [first] = await created()
  expect(await write('admin', specOf(sampleCrd('Order'), sampleCrd('Till', 'other'), sampleCrd('Zone')))).toContain(
    'orders.example.com differs',
  )
  expect(['tills', 'zones', 'orders'].map((one) => helmMayCreate(one))).toEqual([true, true, false])
  expect(helmMayCreate('tills', 'default')).toBe(false)
  expect(helmMayCreate('customresourcedefinitions', '', 'apiextensions.k8s.io')).toBe(false)
  await write('admin', { ...specOf(), siteSelector: { matchLabels: { kind: 'none' } } })
  expect(helmMayCreate('tills')).toBe(false)
  await t.of(siteStacks).delete('shop')
  await settle()
  expect(await created()).toEqual([first!, expect.anything()])
  expect((await t.of(customresourcedefinitions).get('orders.example.com')).spec).toEqual(foreign.spec)
})

test("another user's CRDs need an administrator's explicit approval", async () => {
  const spec = manifestsOf(till)
  await write('admin', chartOf())
  expect(await write('ann', chartOf(till))).toBe('all sites are ready')
  expect(await write('ann', spec, '{"name":"admin","approvesCrds":true}')).toContain('must review')
  await t.change({ firstSites: ['a'] })
  await settle()
  expect(await write('admin', spec)).toContain('must review')
  expect(await write('former-admin', spec, 'me')).toContain('revoked')
  await write('admin', { ...spec, paused: true }, 'me')
  expect(await created()).toEqual([])
  expect(await write('admin', spec)).toBe('all sites are ready')
  expect(await write('ann', { ...spec, maxWaveSize: 2 })).toBe('all sites are ready')
})

test('a bad CRD stops the rollout, and an unreadable chart is left to Helm', async () => {
  const withSpec = (more: object) => write('admin', manifestsOf({ ...till, spec: { ...till.spec, ...more } }))
  expect(await withSpec({ group: 'skein.local' })).toContain('not built in')
  for (const more of [{ scope: 'Site' }, { versions: 'v1' }, { names: 5 }, { versions: [null] }])
    expect(await withSpec(more)).toContain('CustomResourceDefinition')
  expect((await t.of(helmCharts).list()).items).toEqual([])
  expect(await write('admin', { chart: { content: 'H4sI' } })).toStartWith("all sites are ready; the chart's CRDs")
})

test("only an approved stack gets a credential provider's login, which is renewed", async () => {
  // Virtual time does not wait for sockets.
  using download = spyOn(pull, 'pullChart').mockResolvedValue(chartArchive())
  const chart = { ref: `oci://ecr.test/shop@sha256:${'0'.repeat(64)}`, pullSecret: 'skein-credential-provider' }
  const stored = () =>
    t
      .of(secrets, 'skein-stack-shop')
      .get(chart.pullSecret)
      .catch(() => undefined)
  const storedPassword = async () => pull.chartCredentials('ecr.test/shop', await stored())?.password
  password = 'first'
  expect(await write('ann', { chart })).toContain('must review')
  expect(await stored()).toBeUndefined()
  await write('admin', { chart }, 'me')
  await t.untilSites('Ready')
  expect(pull.chartCredentials('ecr.test/shop', download.mock.calls[0]![1])?.password).toBe('first')
  password = 'second'
  await new Promise((resolve) => setTimeout(resolve, 600_000))
  await t.of(siteStacks).patch('shop', { metadata: { labels: { any: 'event' } } }, { type: 'merge' })
  await t.until(async () => (await storedPassword()) === 'second')
  password = undefined
  expect(await write('admin', { chart, maxWaveSize: 2 })).toContain('no credential provider for ecr.test')
  expect(await storedPassword()).toBe('second')
  const message = await write('ann', { chart, secrets: [{ name: 'copy', from: chart.pullSecret }] })
  expect((await t.of(secrets, 'shop-a').list({ labelSelector: 'owner!=helm' })).items).toEqual([])
  expect(message).toContain('is not copied')
})
