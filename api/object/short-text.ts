/** The longest value that a message quotes in full. Valid names are at most 253 characters long. */
export const maxQuotedLength = 1024

/**
 * For messages, events and log lines, never for stored data. Text longer than `maxLength` loses its middle, because the
 * end of a message often gives the reason. The result has at most `maxLength` characters, if that is 64 or more.
 */
export function shortened(text: string, maxLength = maxQuotedLength): string {
  if (text.length <= maxLength) return text
  const kept = maxLength - 48
  const tail = kept >> 2
  const short = `${text.slice(0, kept - tail)}...(${text.length - kept} characters omitted)...${text.slice(-tail)}`
  // A copy: slices would keep the whole text in memory, and may end in half a surrogate pair.
  return new TextDecoder().decode(new TextEncoder().encode(short))
}

/** A copy of a JSON value with every string shortened, and at most `maxItems` entries in each list and map. */
export function shortenedJson<T>(value: T, maxLength: number, maxItems: number): T {
  if (typeof value === 'string') return shortened(value, maxLength) as T
  if (typeof value !== 'object' || value === null) return value
  const short = (item: unknown) => shortenedJson(item, maxLength, maxItems)
  if (Array.isArray(value)) return value.slice(0, maxItems).map(short) as T
  const entries = Object.entries(value).slice(0, maxItems)
  return Object.fromEntries(entries.map(([key, item]) => [shortened(key, maxLength), short(item)])) as T
}
