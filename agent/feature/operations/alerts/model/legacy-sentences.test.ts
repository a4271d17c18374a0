import { expect, test } from 'bun:test'
import type { Warning } from '../../../../framework/warning.ts'
import * as backup from '../../../data/backup/scheduled/warnings.ts'
import { receiversOf } from '../receivers.ts'
import { AlertingCluster, warningOf } from '../test/alerting-cluster.ts'
import { alertOf } from './alert.ts'
import { legacyAlertId, legacyFieldsOf } from './legacy-sentences.ts'

const manifest = warningOf('manifest-invalid', 'the manifest /m/a.yaml is not run: bad', { subject: '/m/a.yaml' })
const port = (subject: string) =>
  warningOf('port-taken', `port ${subject} of this node is taken: by nginx`, { subject })
const overdue = (since: string) =>
  warningOf('overdue', `no snapshot was taken ${since}: take one`, { scope: 'cluster' })
const late = warningOf('disk-failing', 'the disk sda of this node begins to fail: replace it', { subject: 'sda' })

/** Codes and sentences group these differently: two warnings have one legacy id, and one warning has two. */
const before = (): Record<string, Warning[]> => ({
  s1: [manifest, port('80'), port('443')],
  s2: [manifest, overdue('yet')],
  s3: [port('80'), overdue('since 2027-01-01')],
})

const idsOf = ({ notifications }: AlertingCluster, kind: 'wrong' | 'over') =>
  notifications.flatMap((one) => one[kind].map(({ id }) => id)).sort()

test.each(['s1 s2 s3', 's1 s3 s2', 's2 s1 s3', 's2 s3 s1', 's3 s1 s2', 's3 s2 s1'])(
  'an upgrade in the order %s repeats and resolves no open alert, and neither does a rewording after it',
  async (order) => {
    await using cluster = await AlertingCluster.open(3, { isOlder: true })
    const { warnings } = cluster
    Object.assign(warnings, before())
    await cluster.during(0.5)
    expect(idsOf(cluster, 'wrong')).toHaveLength(5)
    for (const [step, name] of order.split(' ').entries()) {
      await cluster.restart(name)
      // One alert opens in the middle of the upgrade.
      if (step === 0) warnings[name]!.push(late)
      expect(await cluster.during(2)).toEqual(step === 0 ? [expect.stringMatching(/Problem: [^|]*replace it$/)] : [])
    }
    for (const name of cluster.nodes.keys()) {
      warnings[name] = warnings[name]!.map((one) => ({ ...one, line: `reworded ${one.code}` }))
      await cluster.restart(name)
    }
    expect(await cluster.during(2)).toEqual([])
    for (const name of cluster.nodes.keys()) warnings[name] = []
    await cluster.during(2)
    expect(idsOf(cluster, 'over')).toEqual(idsOf(cluster, 'wrong'))
    expect(cluster.notifications.at(-1)!.over.filter(({ code }) => code === undefined)).toEqual([])
  },
  120_000,
)

test('an older node that was off and then coordinates recognises the alerts that were opened meanwhile', async () => {
  await using cluster = await AlertingCluster.open(3)
  await cluster.restart('s1', true)
  cluster.network.cut('s1')
  cluster.barred.add('s1')
  const older = cluster.nodes.get('s1')!
  cluster.nodes.delete('s1')
  cluster.warnings.s3 = [late]
  expect(await cluster.during(2)).toEqual([expect.stringMatching(/s1 is down.*sda/)])
  cluster.nodes.set('s1', older)
  cluster.network.heal('s1')
  cluster.barred.clear()
  expect(await cluster.during(2)).toEqual([expect.stringMatching(/^ops by s1: Resolved: s1 is down[^|]*$/)])
}, 120_000)

test('the ids are those that a release without codes computed', () => {
  expect([legacyAlertId('s2', late.line), legacyAlertId('s2', manifest.line)]).toEqual([
    '7ca9360194197bda',
    '37124587b89e1012',
  ])
})

test('a reworded warning keeps its id, whichever release coordinates', () => {
  const secret = { metadata: { name: 'skein-notify-ops' }, data: { webhook: btoa('https://example.org'), token: '' } }
  const warning = receiversOf([secret]).warnings[0]!
  const older = 'nobody is told by the Secret kube-system/skein-notify-ops: token is empty: give it, or leave it out'
  const id = legacyAlertId('s2', older)
  expect(legacyAlertId('s1', warning.line)).not.toBe(id)
  expect(legacyAlertId('s1', legacyFieldsOf([warning]).wrong[0]!)).toBe(id)
  expect(alertOf(warning, 's1', { acknowledged: new Set(), useLegacyIds: true }).id).toBe(id)
})

test.each([
  ['no snapshot was taken yet: skein snapshot take tries it, and says why not', backup.snapshotOverdue(undefined)],
  ['this node cannot take a snapshot: no space', backup.snapshotFailed('no space')],
  ['this node cannot fetch a snapshot: no space', backup.snapshotFetchFailed('no space')],
  ['the newest snapshot lies only on s1: free some space', backup.snapshotCopiesMissing(['s1'], ['s2'])],
  ["this node's snapshots do not get to /usb: no space", backup.snapshotUploadFailed('/usb', 'no space')],
])('the warning that was "%s" keeps its id', (older, warning) => {
  expect(legacyAlertId('s1', legacyFieldsOf([warning]).wrong[0]!)).toBe(legacyAlertId('s1', older))
})
