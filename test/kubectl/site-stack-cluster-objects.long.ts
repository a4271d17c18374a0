/** A chart's cluster-scoped objects, with the real Helm. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import {
  approveClusterObjects,
  reviewClusterObjects,
} from '../../agent/feature/sites/site-deployment/cluster-objects/admin.ts'
import { clusterrolebindings, clusterroles, namespaces } from '../../api/schema/generated/resources.ts'
import { chartArchive } from '../fixtures/helm-chart.ts'
import { startStackScene } from './stack-scene.ts'

setDefaultTimeout(400_000)

const rbac = `apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: reader, labels: { helm.sh/chart: "shop-{{ .Chart.Version }}" } }
rules: [{ apiGroups: [""], resources: [{{ .Values.resource }}], verbs: [list] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: reader, annotations: { helm.sh/hook: pre-install } }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: reader }
subjects: [{ kind: ServiceAccount, name: default, namespace: {{ .Release.Namespace }} }]
`
const tills = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: tills.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Till, plural: tills }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
---
apiVersion: example.com/v1
kind: Till
metadata: { name: front }
`
const chart = (version: string) =>
  chartArchive(version, 'shop', { 'templates/rbac.yaml': rbac, 'templates/tills.yaml': tills }).toString('base64')

test('one approval serves all sites and later versions, and other content needs another', async () => {
  await using scene = await startStackScene(2)
  const { t } = scene
  const waiting = () => reviewClusterObjects(t.cluster.api.registry.view(), 'shop').filter((one) => !one.approved)
  const bound = async () => (await t.of(clusterrolebindings).get('reader')).subjects?.map((one) => one.namespace)
  const resources = async () => (await t.of(clusterroles).get('reader')).rules![0]!.resources
  await t.create({ progressDeadlineSeconds: 120, chart: { content: chart('1.0.0'), values: { resource: 'nodes' } } })
  expect(await t.untilSites('Failed Waiting')).toContain('skein rollouts shop --review')
  // Helm gives up before the administrator answers.
  await Promise.all(scene.runs.values())
  await expect(resources()).rejects.toThrow('not found')
  await approveClusterObjects(t.cluster.api, 'shop', waiting()[0]!.digest)
  await t.untilSites('Ready Ready')
  expect(await bound()).toEqual(['shop-s01', 'shop-s02'])

  await t.of(clusterroles).delete('reader')
  await t.change({ chart: { content: chart('1.0.1') } })
  await t.untilSites('Ready Ready')
  expect(await resources()).toEqual(['nodes'])

  await t.change({ chart: { values: { resource: 'secrets' } } })
  expect(await t.untilSites('Failed Waiting')).toContain('need the approval')
  expect(await resources()).toEqual(['nodes'])
  await approveClusterObjects(t.cluster.api, 'shop', waiting()[0]!.digest)
  await t.untilSites('Ready Ready')
  expect(await resources()).toEqual(['secrets'])

  await t.change({ paused: true })
  await t.of(namespaces).delete('shop-s02')
  await t.until(async () => (await bound())?.length === 1)
  expect(await bound()).toEqual(['shop-s01'])
})
