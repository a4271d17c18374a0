import { expect, test } from 'bun:test'
import { isDue, isInherited, type LocalVolume } from '../../shared/volume.ts'
import { type Backup, type Consistency, chooseBackup, surplusBackups } from './backup.ts'
import { podPolicy } from './pod-policy.ts'
import { type Coverage, coverageWarnings } from './report.ts'

const dayMs = 24 * 3600_000
const on = (day: number, consistency: Consistency = 'consistent'): Backup => ({
  id: `${day}`,
  time: new Date(day * dayMs).toISOString(),
  consistency,
  sizeBytes: 0,
  spec: {},
})
const volume = (more: Partial<LocalVolume> = {}) => ({ claim: 'a/b', node: 's1', createdMs: 0, ...more }) as LocalVolume

test('retention keeps the last good backup, and does not count those of the future', () => {
  const surplus = (...backups: Backup[]) => surplusBackups(backups, 1, 9 * dayMs).map(({ id }) => id)
  expect(surplus(on(1))).toEqual([])
  expect(surplus(on(2), on(1), on(3), on(99))).toEqual(['1', '2'])
  expect(surplus(on(1), on(2, 'inconsistent'), on(3, 'inconsistent'))).toEqual(['2'])
})

test('a restore does not guess', () => {
  const found = { backups: [on(1), on(2, 'inconsistent'), on(3)], problems: [] }
  expect([{}, { asOfMs: dayMs }, { id: '2' }].map((choice) => chooseBackup(found, choice).id)).toEqual(['3', '1', '2'])
  expect(() => chooseBackup(found, { asOfMs: 2 * dayMs })).toThrow('inconsistent')
  expect(() => chooseBackup(found, { asOfMs: 0 })).toThrow('that old')
  expect(() => chooseBackup(found, { lastBackupMs: 4 * dayMs })).toThrow('none of the destinations')
  expect(() => chooseBackup({ ...found, problems: ['unreachable'] }, {})).toThrow('unreachable')
})

test('a backup is due once for each snapshot, also after a wrong clock', () => {
  expect([1, 2, 99].map((day) => isDue(volume({ lastBackupMs: day * dayMs }), 2 * dayMs, 3 * dayMs))).toEqual([
    true,
    false,
    true,
  ])
})

test("only an earlier server's volumes are restored automatically", () => {
  const cases = [{}, { holder: 'old' }, { holder: 'new' }, { createdMs: dayMs }]
  expect(cases.map((more) => isInherited(volume(more), { key: 'new', joinedMs: dayMs }))).toEqual([
    true,
    true,
    false,
    false,
  ])
})

test.each<[Partial<Coverage>, string[]]>([
  [{}, ['volumes-without-backup']],
  [{ nowMs: dayMs / 2 }, []],
  [{ enabled: false }, []],
  [{ volumes: [volume({ isExcluded: true })] }, []],
  [{ enabled: true }, ['volume-backup-overdue']],
  [{ enabled: true, sinceMs: dayMs }, []],
  [{ volumes: [volume({ lastBackupMs: dayMs })], members: [] }, ['volume-node-lost']],
])('warnings for %j', (more, codes) => {
  const usual = { volumes: [volume()], members: ['s1'], sinceMs: 0, everyMs: dayMs, nowMs: 2 * dayMs }
  expect(coverageWarnings({ ...usual, ...more }).map(({ code }) => code)).toEqual(codes)
})

test("commands come from Skein's annotations or Velero's", () => {
  const policy = (annotations: Record<string, string>) => podPolicy({ metadata: { annotations } })
  const velero = 'post.hook.backup.velero.io'
  expect(policy({ 'skein.local/pre-backup': '[ -e a ]' }).pre?.command).toEqual(['/bin/sh', '-c', '[ -e a ]'])
  expect(
    policy({ [`${velero}/command`]: '["a", "b"]', [`${velero}/timeout`]: '1m30s', [`${velero}/on-error`]: 'Continue' })
      .post,
  ).toMatchObject({ command: ['a', 'b'], timeoutMs: 90_000, continuesOnError: true })
  expect(policy({ [`${velero}/command`]: '["/sbin/fsfreeze", "-u", "/data"]' }).post).toBeUndefined()
  const timeoutOf = (text: string) =>
    policy({ [`${velero}/command`]: 'a', [`${velero}/timeout`]: text }).post?.timeoutMs
  expect(['1.5m', '500ms', '300', '-1s', '4h'].map(timeoutOf)).toEqual([90_000, 500, 30_000, 30_000, 3_600_000])
  expect(() => policy({ 'skein.local/backup-freeze': '1h' })).toThrow('from 0s to 5m')
})

test('a volume without a backup is reported only if no other member has a copy', () => {
  const volumes = [volume({ replicated: { holders: ['s1', 's2'], isPopulated: true } })]
  const codes = (...members: string[]) =>
    coverageWarnings({ volumes, members, sinceMs: 0, nowMs: 2 * dayMs }).map(({ code }) => code)
  expect([codes('s1', 's2'), codes('s1')]).toEqual([[], ['volumes-without-backup']])
})
