/** File contents for the tests of one node, `a/1`. */
import type { Entry } from '../../raft/entry.ts'
import { emptyLog } from '../first-state.ts'
import type { Stored } from '../log-file.ts'
import { encodeCommand } from '../records.ts'

export const empty = emptyLog({ site: 'shop', id: 'a/1', generation: 1, fork: 0 })

export function logOf(voters: string): Stored {
  const configuration = {
    voters: [...voters].map((name) => `${name}/1`),
    outgoing: [],
    learners: voters.includes('a') ? [] : ['a/1'],
  }
  return { ...empty, base: { index: 1, term: 1, configuration }, commit: 1 }
}

/** Creates the record whose key is the index. */
export function entry(index: number, value = ''): Entry {
  return {
    index,
    term: 1,
    kind: 'command',
    data: encodeCommand({ id: '', changes: [{ key: `${index}`, version: 0, value }] }),
  }
}
