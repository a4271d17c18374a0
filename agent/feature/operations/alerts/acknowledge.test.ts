import { expect, test } from 'bun:test'
import { messageOf } from '../../../../test/lab/failure.ts'
import { collectState } from '../../../framework/state/declaration.ts'
import { componentStarting } from '../../../framework/warnings.ts'
import { acknowledge, unacknowledge } from './acknowledge.ts'
import { acknowledgementsName, maxAcknowledgements } from './acknowledgement.ts'
import { state } from './settings.ts'
import { AlertingCluster, warningOf } from './test/alerting-cluster.ts'

const disk = (subject: string) => warningOf('disk-failing', `${subject} fails`, { subject })
const code = 'disk-failing'

test('an acknowledged warning is not alerted, but a later one of the same code is', async () => {
  await using cluster = await AlertingCluster.open(3)
  cluster.warnings.s2 = [disk('sda')]
  expect(await acknowledge(cluster.sourcesAt('s3'), { code })).toMatchObject([{ code, subject: 'sda', node: 's2' }])
  expect(await cluster.during(4)).toEqual([])
  Object.assign(cluster.warnings, { s2: [disk('sda'), disk('sdb')], s3: [disk('sda')] })
  expect(await cluster.during(2)).toEqual(['ops by s1: Problem: on s2: sdb fails | Problem: on s3: sda fails'])
  await unacknowledge(cluster.sourcesAt('s1'), { code })
  expect(await cluster.during(2)).toEqual(['ops by s1: Problem: on s2: sda fails'])
}, 120_000)

test('an acknowledgement outlasts a restart and an outage, and ends once the warning has cleared', async () => {
  await using cluster = await AlertingCluster.open(2, { receivers: [] })
  const { warnings, network } = cluster
  warnings.s2 = [disk('sda')]
  await acknowledge(cluster.sourcesAt('s1'), { code })
  const after = async (minutes: number) => (await cluster.during(minutes)) && cluster.acknowledgements.length
  network.cut('s2')
  expect(await after(4)).toBe(1)
  network.heal('s2')
  warnings.s2 = [componentStarting('api')]
  expect(await after(4)).toBe(1)
  warnings.s2 = []
  expect(await after(1.5)).toBe(1)
  warnings.s2 = [disk('sda')]
  expect(await after(0.25)).toBe(1)
  warnings.s2 = []
  expect([await after(1.5), await after(1)]).toEqual([1, 0])
  expect(await cluster.notifier('s1').round()).toBe(60_000)
}, 120_000)

test('an alert that was sent before is resolved when it clears, and a recurrence is alerted', async () => {
  await using cluster = await AlertingCluster.open(2)
  cluster.network.cut('s2')
  cluster.barred.add('s2')
  expect(await cluster.during(2)).toHaveLength(1)
  await acknowledge(cluster.sourcesAt('s1'), { code: 'node-silent', subject: 's2' })
  expect(await cluster.during(3)).toEqual([])
  cluster.network.heal('s2')
  expect(await cluster.during(3)).toEqual([expect.stringContaining('Resolved: s2 is down')])
  cluster.network.cut('s2')
  expect(await cluster.during(2)).toEqual([expect.stringContaining('Problem: s2 is down')])
}, 120_000)

test('subject and node narrow the selection, and a repeated acknowledgement adds nothing', async () => {
  await using cluster = await AlertingCluster.open(2)
  Object.assign(cluster.warnings, { s1: [disk('sda')], s2: [disk('sda'), disk('sdb')] })
  const sources = cluster.sourcesAt('s1')
  expect(await acknowledge(sources, { code, subject: 'sda', node: 's2' })).toHaveLength(1)
  expect(await acknowledge(sources, { code, subject: 'sda' })).toHaveLength(2)
  await unacknowledge(sources, { code, node: 's2' })
  expect(cluster.acknowledgements).toMatchObject([{ subject: 'sda', node: 's1' }])
})

test('each refusal says why, and changes nothing', async () => {
  await using cluster = await AlertingCluster.open(5)
  const sources = cluster.sourcesAt('s2')
  cluster.warnings.s3 = [disk('sda')]
  expect(await messageOf(acknowledge(sources, { code, subject: 'sdb' }))).toBe(
    'the warning disk-failing sdb is not active (active: disk-failing sda on s3)',
  )
  expect(await messageOf(unacknowledge(sources, { code }))).toContain(
    'is not acknowledged (no warning is acknowledged)',
  )
  expect(await messageOf(acknowledge(sources, { code: 'service-without-workload' }))).toContain('alerts=false')
  expect(await messageOf(unacknowledge(sources, { code: 'volume-writes-lost' }))).toContain('cannot be withdrawn')
  const list = () => [{ code: 'no-heartbeat', subject: '', time: '', reporters: [] }]
  const withRisk = { ...sources, acceptedRisks: { ...sources.store, list } }
  expect(await messageOf(unacknowledge(withRisk, { code: 'no-hartbeat' }))).toContain('acknowledged: no-heartbeat')
  const many = Array.from({ length: maxAcknowledgements / 5 + 1 }, (_, index) => disk(`sd${index}`))
  for (const name of cluster.nodes.keys()) cluster.warnings[name] = many
  expect(await messageOf(acknowledge(sources, { code }))).toContain('at most 200 warnings')
  cluster.hasQuorum = false
  for (const change of [acknowledge, unacknowledge])
    expect(await messageOf(change(sources, { code }))).toContain('no quorum')
  expect(cluster.acknowledgements).toEqual([])
})

test('an invalid entry, or one too many, is refused when the ConfigMap is written', async () => {
  const valid = JSON.stringify({ code, subject: '', time: '2027-01-01T00:00:00Z', reporters: [] })
  const problemsIn = async (values: string[]) => {
    const metadata = { namespace: 'kube-system', name: acknowledgementsName }
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: Object.fromEntries(values.entries()) }
    const findings = await collectState(state())
      .checks.at(-1)!
      .inspect(object, () => true)
    return findings.map(({ field, message }) => `${field} ${message}`)
  }
  expect(await problemsIn([valid, 'true', '{"code":"a"}', valid.replace(code, 'A B')])).toEqual([
    expect.stringMatching(/^data\[1\] .*must be a JSON object/),
    expect.stringMatching(/^data\[2\] .*the field subject is required/),
    expect.stringMatching(/^data\[3\] .*the field code/),
  ])
  expect(await problemsIn(Array(maxAcknowledgements + 1).fill(valid))).toEqual([expect.stringContaining('at most 200')])
})
