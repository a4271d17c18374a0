/** The controllers of commit 8a650d18 wrote the fixture's store entries in a simulated cluster. Site a is ready, and site b is stopped. */

import { expect, test } from 'bun:test'
import { deployments, jobs } from '../../../../api/schema/generated/resources.ts'
import stored from '../../../../test/fixtures/site-stack-1.json'
import digests from '../../../../test/fixtures/site-stack-2.json'
import { VirtualTime } from '../../../control/test/virtual-time.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { helmCrds } from '../../applications/helm/settings.ts'
import { isApproved } from './cluster-objects/approvals.ts'
import { readProposal } from './cluster-objects/proposal.ts'
import { jobDigest } from './release/upkeep.ts'
import { siteStackCrds } from './settings.ts'
import { StackCluster } from './test/stack-cluster.ts'

test('a stored SiteStack is not installed again, and its stopped site can resume', async () => {
  await Promise.all([siteStackCrds.load(), helmCrds.load()])
  await using cleanup = new AsyncDisposableStack()
  // Another seed than the fixture's, so that no UID is repeated.
  const clock = cleanup.adopt(new VirtualTime(2), (time) => time.restore())
  const t = await StackCluster.start(['a', 'b'], {
    clock,
    fateOf: ({ spec }) => (spec!.containers[0]!.name === 'helm' ? 'succeed' : 'run'),
  })
  cleanup.defer(() => t.cluster.stop())
  await t.cluster.control.stop()
  await t.cluster.store.commit({
    id: { origin: 'fixture', counter: 1 },
    class: 'durable',
    author: { user: 'fixture', peer: 'office' },
    preconditions: [],
    changes: Object.entries(stored).map(([key, text]) => ({ key, value: Buffer.from(text) })),
  })
  // The simulated Helm of that commit recorded no release.
  const { status } = await t.of(helmCharts, 'skein-stack-shop').get('shop-a')
  await t.recordRelease('shop-a', status!.installedInputs ?? 'any')
  await t.cluster.changeLeader()
  await t.change({ siteSelector: null })
  await t.untilSites('Ready Ready')
  expect((await t.of(jobs).list()).items.map(({ metadata }) => metadata!.name)).toEqual(['helm-install-shop-b'])
  expect(await t.of(helmCharts, 'skein-stack-shop').get('shop-a')).toMatchObject(
    JSON.parse(stored['registry/helm.cattle.io/helmcharts/skein-stack-shop/shop-a']),
  )
  expect((await t.of(deployments, 'shop-b').get('till')).spec!.replicas).toBe(2)
})

test('stored digests still match, so no finished Job runs again and no approval is lost', () => {
  expect(jobDigest(digests.job)).toBe(digests.finishedJobs)
  const packed = Buffer.from(Bun.gzipSync(JSON.stringify(digests.clusterObjects))).toString('base64')
  const { digest } = readProposal({ metadata: { namespace: 'shop-a' }, binaryData: { 'objects.json.gz': packed } })
  expect(isApproved(digests.approvals, 'shop', digest)).toBe(true)
})
