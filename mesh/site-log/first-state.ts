/** The contents with which a replica's file begins. */
import { emptyConfiguration } from '../raft/configuration.ts'
import { firstIndexOf } from './history.ts'
import type { Stored } from './log-file.ts'
import { decodeCommand, Records } from './records.ts'

/** Waits for a leader to send the log. */
export function emptyLog({ site, id, generation, fork }: Pick<Stored, 'site' | 'id' | 'generation' | 'fork'>): Stored {
  const base = { index: 0, term: 0, configuration: emptyConfiguration }
  return { site, id, generation, fork, base, records: '[]', entries: [], commit: 0 }
}

/** A new log with this node as its only voter. It continues from all stored entries, because any of them may be committed. */
export function ownLog(stored: Stored, fork: number): Stored {
  const records = new Records(JSON.parse(stored.records))
  for (const { kind, data, index } of stored.entries)
    if (kind === 'command') records.apply(decodeCommand(data).changes, index)
  const index = firstIndexOf(fork)
  return {
    ...emptyLog({ ...stored, fork }),
    base: { index, term: 1, configuration: { voters: [stored.id], outgoing: [], learners: [] } },
    records: JSON.stringify(records.list().map((record) => ({ ...record, version: index }))),
    commit: index,
  }
}
