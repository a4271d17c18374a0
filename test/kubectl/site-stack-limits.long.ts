/** What the real Helm may and may not do for a SiteStack. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { configmaps, persistentvolumeclaims, secrets } from '../../api/schema/generated/resources.ts'
import { chartArchive } from '../fixtures/helm-chart.ts'
import { startStackScene } from './stack-scene.ts'

setDefaultTimeout(300_000)

const object = (kind: string, name: string, more = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, ...more })
const claim = object('PersistentVolumeClaim', 'data', {
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
})

test('manifests are no templates, and a version that drops a PVC keeps it', async () => {
  await using scene = await startStackScene(1)
  const { t } = scene
  const manifests = (...objects: object[]) => objects.map((one) => JSON.stringify(one)).join('\n---\n')
  const TEXT = '{{ fail }} <no value> é😀\n---\n"007"\n'
  await t.create({
    values: { TEXT },
    manifests: manifests(claim, object('ConfigMap', 'old', { data: { a: '$(TEXT)' } })),
  })
  await t.untilSites('Ready')
  expect((await t.of(configmaps, 'shop-s01').get('old')).data).toEqual({ a: TEXT })
  const { uid } = (await t.of(persistentvolumeclaims, 'shop-s01').get('data')).metadata!
  for (const next of [object('ConfigMap', 'new'), claim]) {
    await t.change({ manifests: manifests(next) })
    await t.untilSites('Ready')
  }
  expect((await t.of(configmaps).list({ fieldSelector: 'metadata.name=old' })).items).toEqual([])
  expect((await t.of(persistentvolumeclaims, 'shop-s01').get('data')).metadata!.uid).toBe(uid!)
})

test("a chart gets its site's values, keeps its Secrets while stopped, and can neither change the cluster nor delete a PVC", async () => {
  await using scene = await startStackScene(1)
  const { t } = scene
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'as.example.com' },
  }
  const content = chartArchive('1.0.0', 'shop', { 'crds/a.yaml': JSON.stringify(crd) }).toString('base64')
  await t.create({
    chart: {
      content,
      values: { a: { site: '$(SKEIN_SITE)', tills: 1 }, extra: [claim, object('Secret', 'password')] },
    },
    overrides: [{ site: 's01', chartValues: { a: { tills: 4 } } }],
  })
  await t.untilSites('Ready')
  expect((await t.of(configmaps, 'shop-s01').get('shop')).data!.values).toBe('{"a":{"site":"s01","tills":4}}')
  const password = await t.of(secrets, 'shop-s01').get('password')
  await t.change({ siteSelector: { matchLabels: { kind: 'none' } } })
  await t.untilSites('Stopped')
  await t.change({ siteSelector: null, chart: { values: { extra: [object('Namespace', 'wide')] } } })
  expect(await t.untilSites('Failed')).toContain('is a namespace')
  expect(await t.of(secrets, 'shop-s01').get('password')).toEqual(password)
  const hook = { ...claim, metadata: { name: 'data', annotations: { 'helm.sh/hook': 'pre-upgrade' } } }
  await t.change({ chart: { values: { extra: [hook] } } })
  expect(await t.untilSites('Failed')).toContain('never deletes data')
  const foreign = { ...object('Secret', 'a'), metadata: { name: 'a', namespace: 'skein-stack-shop' } }
  await t.change({ chart: { values: { extra: [foreign] } } })
  expect(await t.untilSites('Failed')).toContain('has only the role admin')
  await t.change({ chart: { values: { extra: [{ ...object('A', 'a'), apiVersion: 'example.com/v1' }] } } })
  expect(await t.untilSites('Failed')).toMatch(/a CRD is missing.*delete job helm-install-shop-s01/)
})
