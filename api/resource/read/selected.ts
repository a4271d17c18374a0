import type { Item } from '../cache/item.ts'
import { prepareItems, servedItem } from '../conversion.ts'
import type { ResourceDefinition } from '../definition.ts'
import { ItemFilter, type Selection } from '../selection/filter.ts'
import type { Yielder } from '../yielder.ts'
import { type SeenEvent, seenThrough } from './watch.ts'

/** Selectors are about objects as this version of their kind has them. */
export function filterOf(query: Selection, definition: ResourceDefinition): ItemFilter {
  return new ItemFilter(query, definition, definition.convertOutside && ((item) => servedItem(item, definition)))
}

/** Objects that are looked at in a row, and what that takes. */
const lookedAt = 64
const lookingUs = 1000

/** The items that fit; a promise where others come between, or a webhook has to say first what they are in this version. */
export function selected(
  items: Item[],
  definition: ResourceDefinition,
  filter: ItemFilter,
  yielder?: Yielder,
): Item[] | Promise<Item[]> {
  const fitting = () =>
    yielder && items.length > lookedAt ? foundBy(yielder, items, filter) : items.filter((item) => filter.matches(item))
  if (!definition.convertOutside || filter.matchesAll) return fitting()
  const preparing = prepareItems(
    items.filter((item) => filter.covers(item)),
    definition,
  )
  return preparing ? preparing.then(fitting) : fitting()
}

async function foundBy(yielder: Yielder, items: Item[], filter: ItemFilter): Promise<Item[]> {
  const found: Item[] = []
  for (let from = 0; from < items.length; from += lookedAt) {
    if (from > 0) await yielder.proceed(lookingUs)
    for (const item of items.slice(from, from + lookedAt)) if (filter.matches(item)) found.push(item)
  }
  return found
}

/** What a watch with this filter sees of events that only its namespace and name have selected, in a version that a webhook makes. */
export async function convertedEvents(
  events: readonly SeenEvent[],
  definition: ResourceDefinition,
  filter: ItemFilter,
): Promise<SeenEvent[]> {
  const isSelecting = !filter.matchesAll
  const items = events.flatMap(({ item, shared }) =>
    isSelecting && shared?.previous ? [shared.previous, item] : [item],
  )
  await prepareItems(items, definition)
  if (!isSelecting) return [...events]
  const seen = events.flatMap((event) => {
    const own = event.shared ? seenThrough(event.shared, filter) : filter.matches(event.item) ? event : undefined
    return own ?? []
  })
  // What was selected until now ends by an item of its own.
  await prepareItems(
    seen.map(({ item }) => item),
    definition,
  )
  return seen
}
