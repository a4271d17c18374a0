import type { BranchRules, Journal } from '../../../../../mesh/branch/branch-rules.ts'
import type { ValueCipher } from '../../../../../mesh/store/encryption/value-cipher.ts'
import type { Entry } from '../../../../../mesh/store/store.ts'
import { isSensitive } from '../../../../cluster/encryption/secret-cipher.ts'

/** Authenticated with each encrypted record, so it is part of the journals' format. */
export const journalRecordName = 'a journal record'

/**
 * Keeps Secrets encrypted in a branch's files: the base is a copy of main's ciphertext, and records are encrypted here. The store
 * of an opening is only in memory, so it holds plaintext.
 */
export function encryptedRules(rules: BranchRules, cipher: ValueCipher): BranchRules {
  const decryptJournal = (journal: Journal): Journal => ({
    ...journal,
    records: journal.records.map((record) => ({ ...record, data: cipher.decrypt(journalRecordName, record.data) })),
  })
  const decryptEntry = (entry: Entry): Entry | [] => {
    if (!isSensitive(entry.key)) return entry
    // A neighbour's base may be from after a rotation that this node missed. A branch without those Secrets is better than none.
    return cipher.hasKeyFor(entry.value) ? { ...entry, value: cipher.decrypt(entry.key, entry.value) } : []
  }
  // The same holds for a neighbour's records. They stay in the journal, and are merged when the key has arrived.
  const decryptReadable = (journal: Journal): Journal =>
    decryptJournal({ ...journal, records: journal.records.filter(({ data }) => cipher.hasKeyFor(data)) })
  return {
    replay: (base, journals) => rules.replay(base.flatMap(decryptEntry), journals.map(decryptReadable)),
    record(transaction, read) {
      const record = rules.record(transaction, read)
      if (!record || !transaction.changes.some(({ key }) => isSensitive(key))) return record
      return { ...record, data: cipher.encrypt(journalRecordName, record.data) }
    },
    merge: async (journals, signal, progressed) => rules.merge(journals.map(decryptJournal), signal, progressed),
    mergedUpTo: (id) => rules.mergedUpTo(id),
  }
}
