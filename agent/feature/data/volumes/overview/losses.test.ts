import { expect, test } from 'bun:test'
import type { ReplicatedVolume, VolumeState } from '../../../../../api/object/volume-kind.ts'
import { clusterWarnings, reportOf } from '../../../operations/alerts/model/report.ts'
import { recordLoss } from '../decision/failover.ts'
import { lostPeriod } from '../decision/loss.ts'
import { withLoss } from '../decision/loss-record.ts'
import { promote } from '../decision/promote.ts'
import { alone, inSync, mirrored, newest, nodesOf, report, specOf } from '../decision/test/samples.ts'
import { unstoredLossOf, withDiskEpoch } from '../holder/decisions.ts'
import type { HolderReport } from '../holder/report.ts'
import { fence, markCurrent } from '../mirror/decisions.ts'
import { forcedLoss, withOutdatedTime } from '../mirror/lost-period.ts'
import { volumeWarnings } from './health.ts'

const at = (time: string) => `2030-01-01T${time}Z`
const ms = (time: string) => Date.parse(at(time))
const lost = { epoch: 2, from: 'a1', since: at('10:00:00'), until: at('10:00:10') }
const dead = nodesOf('a1', { a1: { health: 'dead', forMs: 60_000 } }).get('a1')
const volumeWith = (status: Partial<VolumeState> = {}, name = 'pv'): ReplicatedVolume => ({
  metadata: { name },
  spec: specOf(1),
  status: { ...alone, epoch: 2, primary: 'a2', lostWrites: [lost], ...status },
})
const lossesOf = (volume: ReplicatedVolume, ...reports: HolderReport[]) =>
  volumeWarnings(volume, reports, (name) => (name === 'removed' ? undefined : {})).filter(({ loss }) => loss)
const returned = { ...report, node: 'a1', epoch: 2 }
const diverged = [{ snapshot: 'diverged-1', keptAtMs: 0 }]

test.each<[string, Partial<VolumeState>, HolderReport[]]>([
  ['do not erase it', {}, []],
  ['do not erase it', {}, [returned]],
  ['--diverged diverged-1 --to data-recovered --node a1', {}, [{ ...returned, diverged }]],
  ['nothing to recover', {}, [{ ...returned, lagSeconds: 10 }]],
  ['has left the cluster', { lostWrites: [{ ...lost, from: 'removed' }] }, []],
  ['undelete', { trashedAt: at('11:00:00') }, []],
  ['was purged', { trashedAt: at('11:00:00'), purged: true }, []],
])('the remedy of a loss says "%s"', (advice, status, reports) => {
  expect(lossesOf(volumeWith(status), ...reports)).toMatchObject([{ remedy: expect.stringContaining(advice) }])
})

test("the cluster shows the former primary's advice", () => {
  const reports = [
    reportOf('a2', lossesOf(volumeWith()), []),
    reportOf('a1', lossesOf(volumeWith(), { ...returned, diverged }), []),
  ]
  expect(clusterWarnings(reports, []).map(({ warning }) => warning.remedy)).toEqual([expect.stringContaining('clone')])
})

test('losses of one PVC and epoch differ in a retained volume, and after a restore', () => {
  const volumes = [
    volumeWith(),
    volumeWith({}, 'other'),
    volumeWith({ lostWrites: [{ ...lost, until: at('12:00:00') }] }),
  ]
  expect(new Set(volumes.map((volume) => lossesOf(volume)[0]!.subject)).size).toBe(3)
})

test('the period of an idle volume begins shortly before the last contact, unless the loss is unknown', () => {
  const idle = { ...report, newest: { ...newest, takenAtMs: ms('02:00:00') }, primarySilentMs: 70_000 }
  const since = (seconds?: number) => lostPeriod(volumeWith(), idle, dead, ms('10:00:00'), seconds).since
  expect([since(10), since()]).toEqual([at('09:57:40'), at('02:00:00')])
})

test('a forced mirror has lost the writes since its first fencing, and a current mirror none', () => {
  const store = (state: VolumeState, change: typeof fence | typeof markCurrent, time: string) =>
    withOutdatedTime(state, change(state, state, 0)!, false, ms(time))
  const lossesAfter = (status: VolumeState) => {
    const promoted = promote(status, 'mirrored', inSync, true)
    if ('refusal' in promoted) throw new Error(promoted.refusal)
    const member = { spec: specOf(0, 'mirrored'), status, reports: [inSync] }
    return recordLoss(member, promoted, dead, ms('10:00:00'), undefined).state.lostWrites
  }
  const outdated = store(store(mirrored, fence, '08:00:00'), fence, '09:00:00')
  expect(lossesAfter(outdated)).toEqual([{ epoch: 2, from: 'a1', since: at('08:00:00'), until: at('09:59:00') }])
  expect(promote(outdated, 'mirrored', inSync, true)).toMatchObject({ loss: { since: at('08:00:00') } })
  expect(lossesAfter(store(outdated, markCurrent, '09:30:00'))).toBeUndefined()
})

test('a loss of unknown length has no undefined fields, which the API would refuse', () => {
  const { lostWrites } = withLoss(alone, { from: 'a1', since: undefined, until: lost.until, seconds: undefined })
  expect(lostWrites).toStrictEqual([{ epoch: alone.epoch, from: 'a1', until: lost.until }])
})

test('a promotion without quorum is one loss, before and after it is stored', () => {
  const disk = { epoch: 2, primaryEpoch: 2, notes: { loss: forcedLoss(mirrored, 2, ms('10:00:00')) } }
  const own = { ...inSync, unstoredLoss: unstoredLossOf(mirrored, disk) }
  const before = lossesOf({ ...volumeWith(), status: mirrored }, own)
  expect(before).toHaveLength(1)
  expect(lossesOf({ ...volumeWith(), status: withDiskEpoch(mirrored, 'a2', disk)! }, own)).toEqual(before)
})
