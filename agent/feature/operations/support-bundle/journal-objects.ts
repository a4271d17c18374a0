import { readFileSync } from 'node:fs'
import type { JournalRecord } from '../../../../mesh/branch/branch-rules.ts'
import { decodeFrames } from '../../../../mesh/branch/frame.ts'
import type { Decrypt } from '../../../../mesh/store/replicated/transaction-history.ts'
import { decodeRecord, journalRecordName } from '../../sites/autonomy/index.ts'

/** Every value that a cut-off site wrote below a key prefix. These values reach the store only after the merge. */
export function* journalObjects<Value>(file: string, prefix: string, decrypt: Decrypt): Generator<Value> {
  const [_header, ...pages] = decodeFrames(readFileSync(file)).values as JournalRecord[][]
  for (const { data } of pages.flat()) {
    const record = decodeRecord(decrypt(journalRecordName, data))
    if (record.type === 'change' && record.subject.startsWith(prefix)) yield record.after as Value
    if (record.type === 'binding' && record.key.startsWith(prefix)) yield record.pod as Value
  }
}
