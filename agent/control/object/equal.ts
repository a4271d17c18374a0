/** Equality as the API server sees it: zeros and empty strings, lists and maps equal an absent field. */
export function isEquivalent(a: unknown, b: unknown): boolean {
  if (isEmpty(a) && isEmpty(b)) return true
  if (a === b) return true
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false
  if (a instanceof Number || b instanceof Number) return String(a) === String(b)
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false
    return a.every((item, index) => isEquivalent(item, b[index]))
  }
  const left = a as Record<string, unknown>
  const right = b as Record<string, unknown>
  for (const key in left) if (!isEquivalent(left[key], right[key])) return false
  for (const key in right) if (left[key] === undefined && !isEmpty(right[key])) return false
  return true
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === 0 || value === '' || value === false) return true
  if (Array.isArray(value)) return value.length === 0
  if (typeof value !== 'object' || value instanceof Number) return false
  return Object.values(value).every(isEmpty)
}

/** JSON with sorted keys and without undefined fields: equal values give equal text, in every release. */
export function canonicalJson(value: unknown): string {
  // Numbers of 64 bits are objects.
  if (value === null || typeof value !== 'object' || value instanceof Number) return JSON.stringify(value) ?? 'null'
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`
  const record = value as Record<string, unknown>
  const fields: string[] = []
  for (const key of Object.keys(record).sort()) {
    if (record[key] !== undefined) fields.push(`${JSON.stringify(key)}:${canonicalJson(record[key])}`)
  }
  return `{${fields.join(',')}}`
}
