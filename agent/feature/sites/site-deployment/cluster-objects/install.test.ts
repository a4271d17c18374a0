import { expect, test } from 'bun:test'
import { clusterrolebindings, configmaps } from '../../../../../api/schema/generated/resources.ts'
import { VirtualTime } from '../../../../control/test/virtual-time.ts'
import { helmCrds } from '../../../applications/helm/settings.ts'
import { siteStackCrds } from '../settings.ts'
import { stackLabel } from '../shared/stack.ts'
import { StackCluster } from '../test/stack-cluster.ts'
import { installedAnnotation, proposalName } from './proposal.ts'

const apiGroup = 'rbac.authorization.k8s.io'
const version = (v: number) => ({ chart: { content: 'H4sI', values: { v } } })
const binding = (name: string, sites: string[], labels: Record<string, string> = { [stackLabel]: 'shop' }) => ({
  apiVersion: `${apiGroup}/v1` as const,
  kind: 'ClusterRoleBinding' as const,
  metadata: { name, labels },
  roleRef: { apiGroup, kind: 'ClusterRole', name: 'reader' },
  subjects: sites.map((site) => ({ kind: 'ServiceAccount', name: 'app', namespace: `shop-${site}` })),
})

test('a site loses the ClusterRoleBindings that its new version drops, once that version is Ready', async () => {
  await Promise.all([siteStackCrds.load(), helmCrds.load()])
  const time = new VirtualTime(1)
  const t = await StackCluster.start(['a', 'b'], { clock: time, fateOf: () => 'succeed' })
  const bound = async () =>
    (await t.of(clusterrolebindings).list()).items
      .filter(({ roleRef }) => roleRef.name === 'reader')
      .map(({ metadata, subjects = [] }) => [metadata!.name, ...subjects.map(({ namespace }) => namespace)].join(' '))
  // As Helm's post-renderer does, which test/kubectl/site-stack.test.ts runs.
  const propose = (site: string, names: string[]) => {
    const packed = Bun.gzipSync(JSON.stringify(names.map((name) => binding(name, [site]))))
    const metadata = { name: proposalName, annotations: { [installedAnnotation]: 'any' } }
    const binaryData = { 'objects.json.gz': Buffer.from(packed).toString('base64') }
    const request = { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData }
    return t.of(configmaps, `shop-${site}`).patch(proposalName, request, { type: 'apply', fieldManager: 'helm' })
  }
  try {
    await t.create(version(1))
    await t.untilSites('Ready Ready')
    for (const one of [binding('dropped', ['a', 'b']), binding('kept', ['a', 'b']), binding('other', ['a'], {})])
      await t.of(clusterrolebindings).create(one)
    await propose('a', ['kept'])
    await propose('b', ['dropped', 'kept'])
    await t.untilSites('Ready Ready')
    expect((await bound())[0]).toBe('dropped shop-a shop-b')
    await t.change(version(2))
    await t.untilSites('Ready Ready')
    expect(await bound()).toEqual(['dropped shop-b', 'kept shop-a shop-b', 'other shop-a'])
    await propose('b', ['kept'])
    await t.change(version(3))
    await t.untilSites('Ready Ready')
    expect(await bound()).toEqual(['kept shop-a shop-b', 'other shop-a'])
  } finally {
    await t.cluster.stop()
    time.restore()
  }
})
