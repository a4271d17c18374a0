import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { fileDisk } from '../../../../../mesh/branch/adapter/file-disk.ts'
import type { JournalRecord } from '../../../../../mesh/branch/branch-rules.ts'
import { readContents } from '../../../../../mesh/branch/file-format.ts'
import type { Entry } from '../../../../../mesh/store/store.ts'
import { decodeRecord } from '../record/record.ts'
import { dataOf, put, TwoSides } from './test/two-sides.ts'

// Never regenerate these files. The journal's first change is already held in a Conflict of the base. It is followed by a
// change of a ConfigMap, a pod's deletion and its replacement.
const disk = fileDisk(join(import.meta.dir, '../../../../../test/fixtures/branch-format-1'))

test('a partly merged branch of format 1 is merged to its end', async () => {
  const base = await readContents<object, Entry>(disk, 'base')
  const { header, items } = await readContents<{ primary: string }, JournalRecord>(disk, 'journal-1.journal')
  await using sides = await TwoSides.start()
  for (const { key, value } of base.items) await put(sides.store, key, value)
  await sides.client.resource(nodes).create({ metadata: { name: 'n4' } })
  await sides.merge({ journal: { id: 'journal-1', primary: header!.primary, records: items } })
  expect(await sides.reasons()).toEqual(['hours: FieldConflict'])
  expect(await dataOf(sides, 'prices')).toEqual({ tea: '2' })
  expect(await sides.keys('registry/core/pods/shop/')).toEqual(['web-1-new'])
})

test("an earlier release's record of a StatefulSet's restart is read as a change", () => {
  const stored = { version: 1, type: 'restart', key: 'db', subject: 'db', after: { kind: 'StatefulSet' } }
  expect(decodeRecord(Buffer.from(JSON.stringify(stored)))).toMatchObject({ type: 'change', after: stored.after })
})
