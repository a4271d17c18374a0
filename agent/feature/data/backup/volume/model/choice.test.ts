import { expect, test } from 'bun:test'
import { seededRandom } from '../../../../../../test/random/random.ts'
import type { BackupRecord } from '../../shared/volume.ts'
import { newestFirst, nextLineage } from './ancestry.ts'
import type { LocatedBackup } from './backup.ts'
import { type Choice, chooseBackup, replacedBackups, surplusBackups } from './choice.ts'

const dayMs = 24 * 3600_000
const nowMs = 9 * dayMs
/** A backup of release 0.3.0, unless it gets a lineage. */
const on = (day: number, more: Partial<LocatedBackup> = {}): LocatedBackup => ({
  id: `${day}`,
  time: new Date(day * dayMs).toISOString(),
  consistency: 'consistent',
  sizeBytes: 0,
  spec: {},
  repository: 'shop/data/pv',
  destination: 'usb',
  ...more,
})
const all = (...backups: LocatedBackup[]) => ({ backups, unreadable: [], problems: [] })
const after = (known: LocatedBackup[], day: number, more: Partial<LocatedBackup> = {}) =>
  on(day, { lineage: nextLineage(all(...known), undefined, `u${day}`, day * dayMs), ...more })
const choose = (backups: LocatedBackup[], choice: Partial<Choice> = {}) =>
  chooseBackup(all(...backups), { nowMs, ...choice }).id
const surplus = (...backups: LocatedBackup[]) => surplusBackups(backups, 1, nowMs).map(({ id }) => id)
const inconsistent = { consistency: 'inconsistent' } as const

test('retention keeps the last good backup, and does not count those whose only order is a future date', () => {
  expect(surplus(on(1))).toEqual([])
  expect(surplus(on(2), on(1), on(3), on(99))).toEqual(['1', '2'])
  expect(surplus(on(1), on(2, inconsistent), on(3, inconsistent))).toEqual(['2'])
  expect(surplus(on(1), on(2, { damage: 'certain' }), on(3, inconsistent))).toEqual(['2'])
})

test('a restore does not guess', () => {
  const backups = [on(1), on(2, inconsistent), on(3)]
  expect([{}, { asOfMs: dayMs }, { id: '2' }].map((choice) => choose(backups, choice))).toEqual(['3', '1', '2'])
  expect(() => choose(backups, { asOfMs: 2 * dayMs })).toThrow('inconsistent')
  expect(() => choose(backups, { asOfMs: 0 })).toThrow('that old')
  expect(() => choose(backups, { lastBackupMs: 4 * dayMs })).toThrow('none of the destinations')
  expect(() => choose(backups, { lastBackup: { generation: 1, uid: 'u0' } })).toThrow('none of the destinations')
  expect(() => choose([...backups, on(99)])).toThrow('dated in the future')
  expect(() => chooseBackup({ ...all(...backups), problems: ['unreachable'] }, { nowMs })).toThrow('unreachable')
})

test.each([99, -99])('a backup with the clock at day %d has its true place, and expires', (day) => {
  const backups = [on(1)]
  for (const next of [day, 2]) backups.push(after(backups, next))
  expect([choose(backups), surplus(...backups)]).toEqual(['2', ['1', `${day}`]])
})

test('backups of release 0.3.0 are placed between the others', () => {
  const backups = [on(1), on(99)]
  backups.push(after(backups, 2), on(3))
  expect(choose(backups)).toBe('3')
  backups.push(after(backups, 4))
  expect(newestFirst(backups).map(({ id }) => id)).toEqual(['4', '3', '2', '99', '1'])
})

test('two lines of backups need a person, until a backup has seen both', () => {
  const first = after([], 1)
  const backups = [first, after([first], 2, { destination: 'away' }), after([first], 3)]
  expect(() => choose(backups)).toThrow('descends from the other')
  expect(choose([...backups, after(backups, 4)])).toBe('4')
})

test('of one round, a destination without damage is preferred', () => {
  const damaged = after([], 2, { damage: 'possible' })
  expect(choose([damaged, on(1, { lineage: damaged.lineage, destination: 'other' })])).toBe('1')
})

test('with wrong clocks, outages, retention and restored clusters, a restore takes the last backup or asks', () => {
  let answered = 0
  for (let seed = 0; seed < 150; seed++) {
    const random = seededRandom(seed)
    const below = (limit: number) => Math.floor(random() * limit)
    const [keep, records] = [1 + below(4), [undefined] as (BackupRecord | undefined)[]]
    let stored: LocatedBackup[] = []
    for (let round = 0; round < 12; round++) {
      if (below(6) === 0) records.length = 1 + below(records.length)
      const reached = [['a', 'b'], ['a', 'b'], ['a'], ['b']][below(4)]!
      const visible = all(...stored.filter(({ destination }) => reached.includes(destination)))
      const lineage = nextLineage(visible, records.at(-1), `u${round}`, nowMs)
      records.push(lineage)
      for (const destination of reached) {
        stored.push(on(below(200), { id: `${round}${destination}`, lineage, destination }))
        const held = stored.filter((one) => one.destination === destination)
        const [oldest] = surplusBackups(held, keep, nowMs)
        stored = stored.filter((one) => one !== oldest)
      }
      const lastBackup = below(4) === 0 ? records[below(records.length)] : lineage
      let id: string
      try {
        id = choose(stored, { lastBackup })
      } catch {
        continue
      }
      expect([seed, Number.parseInt(id, 10)]).toEqual([seed, round])
      answered++
    }
  }
  expect(answered).toBeGreaterThan(1400)
})

test('a backup with the clock in the past still follows all backups of release 0.3.0', () => {
  const backups = [on(5), on(6)]
  backups.push(after(backups, 1))
  expect(newestFirst(backups).map(({ id }) => id)).toEqual(['1', '6', '5'])
})

test.each([
  ['s s t t t', ''],
  ['s s t t t t', '3'],
  ['s s s t', ''],
  ['s t t s', ''],
  ['t s t s s', '2 1'],
  ['s t s s', '1'],
  ['s h h h', '2'],
  ['h s h s s', '2 1'],
  ['s s c c c', '3'],
  ['s s c c s', '1 3'],
])('with keep 2, the last of the backups %s replaces %p', (kinds, expected) => {
  // Scheduled, by a tenant, by hand, or after a cluster backup by hand.
  let takenMs = 0
  const next = (kind: string): number => (takenMs += kind === 's' ? dayMs : 1)
  const all = kinds.split(' ').map((kind, index) => ({
    id: String(index + 1),
    time: new Date(next(kind)).toISOString(),
    consistency: 'consistent' as const,
    sizeBytes: 1,
    spec: {},
    lineage: { uid: `uid${index}`, generation: index + 1, parents: [] },
    ...(kind === 't' && { isByTenant: true as const }),
    ...(kind === 'h' && { isByHand: true as const }),
  }))
  expect(
    replacedBackups(all, { keep: 2 }, takenMs)
      .map(({ id }) => id)
      .join(' '),
  ).toBe(expected)
})

test('no scheduled backup expires before keep times every, although later ones were half a period apart', () => {
  const backups = [on(7.5), on(8), on(8.5)]
  expect([9, 9.5].map((day) => replacedBackups(backups, { keep: 2 }, day * dayMs))).toEqual([[], [on(7.5)]])
})

const by = (node: string, epoch?: number, isUnconfirmed?: true) => ({ origin: { node, epoch, isUnconfirmed } })
const nowOn = (node: string, epoch?: number, repository = 'shop/data/pv') => ({
  volume: { repository, node, replicated: epoch ? { holders: [], isPopulated: true, epoch } : undefined },
})

test.each<[string, Partial<LocatedBackup>, Partial<LocatedBackup>, Partial<Choice>, boolean]>([
  ['its node is still the primary', by('a', 1), by('a', 1, true), nowOn('a', 1), true],
  ['the PVC is gone', by('a', 1), by('a', 1, true), {}, true],
  ['it follows a failover in the site', by('a', 1), by('b', 2, true), nowOn('a', 1), true],
  ['the volume has failed over', by('a', 1), by('a', 1, true), nowOn('b', 2), false],
  ['the volume has failed over and back', by('a', 1), by('a', 1, true), nowOn('a', 3), false],
  ['only a backup shows the failover', by('b', 2), by('a', 1, true), nowOn('a', 1), false],
  [
    'it was recorded before the failover',
    by('a', 1),
    by('a', 1, true),
    { ...nowOn('b', 2), lastBackup: { generation: 2, uid: 'u2' } },
    true,
  ],
  ['the folder is still on its node', by('a'), by('a', undefined, true), nowOn('a'), true],
  ['the folder was restored elsewhere', by('a'), by('a', undefined, true), nowOn('b'), false],
  ['the PVC has another PV', by('a'), by('a', undefined, true), nowOn('a', undefined, 'shop/data/new'), false],
])('a backup without quorum, if %s', (_, first, second, choice, isChosen) => {
  const backups = [after([], 1, first)]
  backups.push(after(backups, 2, second))
  if (isChosen) expect(choose(backups, choice)).toBe('2')
  else expect(() => choose(backups, choice)).toThrow('without quorum')
  expect(choose(backups, { ...choice, id: '2' })).toBe('2')
})

test.each([
  [by('a', 1), ['1', '2', '3']],
  [by('b', 2), ['1']],
])('after two backups without quorum, a backup of %j replaces %j', (last, expected) => {
  const backups: LocatedBackup[] = []
  for (const more of [by('a', 1), by('a', 1), by('a', 1), by('a', 1, true), by('a', 1, true), last])
    backups.push(after(backups, backups.length + 1, more))
  expect(replacedBackups(backups, { keep: 2 }, nowMs).map(({ id }) => id)).toEqual(expected)
})
