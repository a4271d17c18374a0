import { expect, test } from 'bun:test'
import { Random } from '../../../test/random/random.ts'
import { ViewCompaction } from './compaction.ts'
import { ViewDatabase } from './database.ts'
import { newestChanges } from './newest-changes.ts'
import { rangeBelow, ViewOperations } from './operations.ts'

test('leaping over long histories finds what a walk over all changes does', () => {
  const random = new Random(1)
  using database = new ViewDatabase(':memory:').database
  const insert = database.query('INSERT OR IGNORE INTO changes VALUES(?1, ?2, 1, ?2, ?2, 0, ?3)')
  for (let revision = 1; revision <= 6000; revision++) {
    const kind = random.chance(0.2) ? 1 : 0
    const key = () => `${random.pick(['a', 'b'])}/${random.below(random.pick([3, 900]))}`
    for (let count = random.integer(1, 3); count > 0; count--) insert.run(key(), revision, kind)
  }
  const walk = database.query(
    'SELECT DISTINCT revision FROM changes WHERE key>=? AND key<=? AND revision>? AND revision<? AND kind=0 ORDER BY 1 DESC LIMIT ?',
  )
  for (let turn = 0; turn < 60; turn++) {
    const range = random.pick([
      rangeBelow('a/'),
      rangeBelow('c/'),
      { from: 'a/1', to: 'a/1' },
      { from: 'a/2', to: 'b/1' },
    ])
    const [after, before, limit] = [random.below(2000), random.below(7000), random.pick([1, 30, 2000])]
    const found = newestChanges(database, range, { after, before }, limit).map(({ revision }) => ({ revision }))
    expect(found).toEqual(walk.all(range.from, range.to, after, before, limit) as never)
  }
})

test('what came with a snapshot was not absent before its first change', () => {
  using database = new ViewDatabase(':memory:').database
  database.run(
    "INSERT INTO entries VALUES('untouched', x'01', 5, 5, 0), ('changed', x'02', 20, 5, 0), ('new', x'03', 21, 21, 0)",
  )
  database.run("INSERT INTO changes VALUES('changed', 20, 5, 0, 0, 0, 0), ('new', 21, 21, 0, 1, 0, 0)")
  const versions = new ViewOperations(database).versionsAt(['untouched', 'changed', 'new', 'never'], 10)
  expect(versions).toEqual([{ present: new Uint8Array([1]) }, 'unknown', 'absent', 'absent'])
})

test('an original value is deleted when the change that replaced it is compacted', () => {
  using database = new ViewDatabase(':memory:').database
  database.run("INSERT INTO originals VALUES('early', x'01', 5, 20), ('late', x'02', 5, 21)")
  database.run('INSERT INTO blocks VALUES(0, 20, 1000, 0, 10, 1), (1, 21, 3000, 0, 10, 1)')
  new ViewCompaction(database).compactionTarget({ durableBeforeMs: 2000, durableBytes: 100 })
  expect(database.query('SELECT key FROM originals').all()).toEqual([{ key: 'late' }])
})
