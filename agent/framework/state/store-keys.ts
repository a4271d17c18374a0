import type { Logger } from '../../../mesh/logger/logger.ts'
import { PrefixMirror } from '../../../mesh/store/prefix-mirror.ts'
import type { Change, Store, Transaction } from '../../../mesh/store/store.ts'

/** Keys in the replicated store that the Kubernetes API does not serve, so that no role and no undo can change them. */
export interface StoreKeys {
  kind: 'keys'
  /** Its first part names the author of the writes. */
  prefix: `${string}/`
  /** Markdown for a page in docs/reference. */
  about: string
  /** The prefixes of other owners' keys whose values the feature rewrites. */
  rewrites?: readonly string[]
}

/** Commits one transaction, by default a durable one. Throws StoreError. */
export type KeyWriter = (
  changes: Change[],
  options?: Partial<Pick<Transaction, 'preconditions' | 'message' | 'class' | 'term'>>,
) => Promise<void>

/** The only way for a feature to write to the store past the API. */
export function keyWriter({ prefix, rewrites = [] }: StoreKeys, store: Pick<Store, 'commit'>, peer: string): KeyWriter {
  const [owner] = prefix.split('/')
  const origin = `${owner}-${crypto.randomUUID().slice(-12)}`
  const author = { user: `system:skein:${owner}`, peer }
  let counter = 0
  return async (changes, options) => {
    const stray = changes.find(({ key }) => ![prefix, ...rewrites].some((allowed) => key.startsWith(allowed)))
    if (stray) throw new Error(`the key ${stray.key} is outside the declared prefix ${prefix}`)
    const id = { origin, counter: ++counter }
    await store.commit({ id, class: 'durable', author, preconditions: [], changes, ...options })
  }
}

/** Reports all keys with the prefix, and then their changes. With `isAll`, the keys replace those reported before. Needs no quorum. */
export function followKeys(
  prefix: string,
  { store, log }: { store: Store; log: Logger },
  apply: (changes: readonly Change[], isAll: boolean) => void,
): Promise<PrefixMirror> {
  return PrefixMirror.start({
    store,
    prefix,
    async load() {
      const { entries, revision } = await store.list(prefix)
      apply(entries, true)
      return revision
    },
    apply: (events) => apply(events, false),
    failed: (error) => log.warn('reading stored keys again', { prefix, error: error.message }),
  })
}
