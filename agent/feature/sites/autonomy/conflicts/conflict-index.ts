import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { PrefixMirror } from '../../../../../mesh/store/prefix-mirror.ts'
import type { Revision, Store } from '../../../../../mesh/store/store.ts'
import { conflictPrefix, type StoredConflict } from '../shared/conflict.ts'

export function parseConflict(value: Uint8Array): StoredConflict {
  return JSON.parse(new TextDecoder().decode(value))
}

/** Keeps `sites` filled with the site of each open conflict, by the conflict's key. */
export function followConflicts(store: Store, sites: Map<string, string>, log: Logger): Promise<PrefixMirror> {
  const apply = (changes: readonly { key: string; value: Uint8Array | null }[]): void => {
    for (const { key, value } of changes) {
      if (value === null) sites.delete(key)
      else sites.set(key, parseConflict(value).siteName)
    }
  }
  const load = async (): Promise<Revision> => {
    const { entries, revision } = await store.list(conflictPrefix)
    sites.clear()
    apply(entries)
    return revision
  }
  const failed = (error: Error): void => log.debug('the conflicts are read again', { error: error.name })
  return PrefixMirror.start({ store, prefix: conflictPrefix, load, apply, failed })
}
