/** The operations that every copy needs, as system calls and as programs. DESIGN.md says when each is used. */
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { callBtrfs } from './btrfs-threads.ts'
import type { Btrfs } from './size-limit.ts'
import { listArguments, parseSubvolumes, type Subvolume } from './subvolumes.ts'

export interface SubvolumeCalls {
  /** Takes a read-only snapshot, which commits. */
  snapshot(source: string, target: string): Promise<unknown>
  /** Deletes a subvolume. That reaches the disk with the next transaction, within 30 s. */
  discard(path: string): Promise<unknown>
  /** Makes all writes to the filesystem durable. Rejects if one has failed. */
  sync(path: string): Promise<unknown>
  /** One result for each path, which is relative to the top level. */
  find(top: string, paths: string[], onlyReadOnly: boolean): Promise<(Subvolume | undefined)[]>
  /** False if the subvolume certainly contains no other. */
  mayHaveNested(path: string): Promise<boolean>
}

export const systemCalls: SubvolumeCalls = {
  snapshot: (...args) => callBtrfs('snapshot', ...args),
  discard: (...args) => callBtrfs('discard', ...args),
  sync: (...args) => callBtrfs('sync', ...args),
  find: (...args) => callBtrfs('find', ...args),
  mayHaveNested: (...args) => callBtrfs('mayHaveNested', ...args),
}

export function programCalls(btrfs: Btrfs): SubvolumeCalls {
  return {
    snapshot: (source, target) => btrfs('subvolume', 'snapshot', '-r', source, target),
    discard: (path) => btrfs('subvolume', 'delete', path),
    sync: (path) => runDiskProgram(['sync', '-f', path]),
    async find(top, paths, onlyReadOnly) {
      const all = parseSubvolumes(await btrfs(...listArguments, ...(onlyReadOnly ? ['-r'] : []), top))
      return paths.map((wanted) => all.find(({ path }) => path === wanted))
    },
    mayHaveNested: async () => true,
  }
}
