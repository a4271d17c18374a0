import type { Store } from '../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { type EntryPage, statePrefixes } from './rpc.ts'

/** A page ends at either limit, so that encoding it does not delay the agent's main thread. */
const [maxEntries, maxBytes] = [256, 1024 * 1024]

export async function entryPage(store: Pick<Store, 'list'>, prefix: string, from?: string): Promise<EntryPage> {
  if (!statePrefixes.some((known) => known === prefix))
    throw new AdminRefusal(`a support bundle does not read ${prefix}`)
  const listing = await store.list(prefix, { from, limit: maxEntries })
  const entries: EntryPage['entries'] = []
  let sizeBytes = 0
  for (const { key, value } of listing.entries) {
    if (sizeBytes >= maxBytes) return { entries, next: key }
    sizeBytes += value.length
    entries.push({ key, base64: Buffer.from(value).toString('base64') })
  }
  return { entries, next: listing.next }
}
