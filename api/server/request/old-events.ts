/** Events are the only objects that may be deleted to make room. */
import type { Item } from '../../resource/cache/item.ts'
import type { Registry } from '../../resource/registry.ts'
import { events } from '../../schema/generated/resources.ts'

/** One transaction, and the Events that watchers get for it, stay small. */
const maxBatch = { count: 200, bytes: 8 * 2 ** 20 }
const context = { user: { name: 'system:apiserver', groups: [] }, isTrusted: true, warn() {} }

const sizeOf = (items: readonly Item[]): number => items.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)

/**
 * Deletes a batch of the oldest Events of the namespace that has most, until `neededBytes` are free. Each namespace
 * keeps `keptBytes`. Returns false if there was nothing to delete.
 */
export async function deleteOldEvents(registry: Registry, neededBytes: number, keptBytes: number): Promise<boolean> {
  const all = registry.cacheOf(registry.definitionOf(events)).values()
  const namespaces = [...Map.groupBy(all, ({ namespace }) => namespace).values()].map((items) => ({
    items,
    bytes: sizeOf(items),
  }))
  const [largest] = namespaces.sort((a, b) => b.bytes - a.bytes)
  let leftBytes = Math.min(neededBytes, maxBatch.bytes, (largest?.bytes ?? 0) - keptBytes)
  const changes: { key: string; value: null }[] = []
  for (const { key, sizeBytes } of largest?.items.sort((a, b) => a.revision - b.revision) ?? []) {
    if (leftBytes <= 0 || changes.length === maxBatch.count) break
    changes.push({ key, value: null })
    leftBytes -= sizeBytes
  }
  if (changes.length === 0) return false
  await registry.commit({ preconditions: [], changes, class: 'transient' }, context, 'delete old events to make room')
  await registry.refresh()
  return true
}
