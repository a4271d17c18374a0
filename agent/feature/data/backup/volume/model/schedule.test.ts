import { expect, test } from 'bun:test'
import type { LocalVolume } from '../../shared/volume.ts'
import { currentSinceMs, needsBackup, type Timing } from './schedule.ts'

const hourMs = 3600_000
const volume = (more: Partial<LocalVolume>) => ({ createdMs: 0, lastBackupMs: 101 * hourMs, ...more }) as LocalVolume
const at = (hour: number, more: Partial<Timing> = {}): Timing => ({
  snapshotMs: 100 * hourMs,
  everyMs: 24 * hourMs,
  nowMs: hour * hourMs,
  uptimeMs: 50 * hourMs,
  ...more,
})

test.each<[string, boolean, Partial<LocalVolume>, Timing]>([
  ['the cluster backup is a little late', false, {}, at(125.4)],
  ['no cluster backup comes', true, {}, at(125.6)],
  ['the node knows of no cluster backup', true, {}, at(125.6, { snapshotMs: 0 })],
  ['a period has passed since a backup without quorum', true, { isUnrecorded: true }, at(125.1)],
  ['the line returns with an earlier cluster backup', false, { isUnrecorded: true }, at(110)],
  ['the node has just started', false, {}, at(200, { uptimeMs: 60_000 })],
  ['the schedule is off', false, {}, at(200, { everyMs: undefined })],
  ['the volume is new', false, { lastBackupMs: undefined, createdMs: 190 * hourMs }, at(200)],
  ['the last backup is dated in the future', true, { lastBackupMs: 999 * hourMs }, at(200, { snapshotMs: 0 })],
])('%s: a backup is needed: %p', (_, expected, more, timing) => {
  expect(needsBackup(volume(more), timing)).toBe(expected)
})

test('a retry skips the destinations that have a backup of this period', () => {
  const timings = [at(110), at(200), at(200, { everyMs: undefined })]
  expect(timings.map((timing) => currentSinceMs(volume({ isUnrecorded: true }), timing) / hourMs)).toEqual([
    100, 176, 100,
  ])
})
