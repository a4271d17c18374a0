/** The valid key that a mistyped one most likely means. Case, leading dashes, camelCase and underscores do not count. */
export function nearestKey(typed: string, keys: Iterable<string>): string {
  const plain = (key: string) => key.toLowerCase().replace(/[^a-z0-9]/g, '')
  const wanted = plain(typed).slice(0, 64)
  const score = (key: string) => {
    const known = plain(key)
    const distance = editDistance(wanted, known) / Math.max(wanted.length, known.length)
    // `node-name` means `name`, and `data-directory` means `data-dir`.
    return wanted.includes(known) || known.startsWith(wanted) ? distance / 2 : distance
  }
  return [...keys].reduce((best, key) => (score(key) < score(best) ? key : best))
}

/** Insertions, deletions, substitutions and swaps of neighbours that turn one word into the other. */
export function editDistance(one: string, other: string): number {
  const rows = [Array.from({ length: other.length + 1 }, (_, column) => column)]
  for (let i = 1; i <= one.length; i++) {
    const above = rows[i - 1]!
    const row = [i]
    for (let j = 1; j <= other.length; j++) {
      const isSwap = i > 1 && j > 1 && one[i - 1] === other[j - 2] && one[i - 2] === other[j - 1]
      const substituted = above[j - 1]! + (one[i - 1] === other[j - 1] ? 0 : 1)
      row.push(Math.min(above[j]! + 1, row[j - 1]! + 1, substituted, isSwap ? rows[i - 2]![j - 2]! + 1 : Infinity))
    }
    rows.push(row)
  }
  return rows[one.length]![other.length]!
}
