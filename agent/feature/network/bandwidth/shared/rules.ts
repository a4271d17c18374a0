/** The ConfigMap as text. In each key, a line holds a site or `*`, and then a value. Pure. */

export const settingsName = 'skein-bandwidth'

const keys = ['download', 'upload', 'hours'] as const
type Data = Readonly<Record<string, string | undefined>>

export type SiteValues = Record<(typeof keys)[number], string[]>
export type SiteRules = SiteValues & { site: string }

const linesOf = (text = ''): string[] => text.split('\n').filter((line) => line.trim() !== '')
const wordsOf = (line: string): string[] => line.trim().split(/\s+/)

export function rulesOf(data: Data = {}): SiteRules[] {
  const rules = new Map<string, SiteRules>()
  for (const key of keys) {
    for (const [site = '', ...value] of linesOf(data[key]).map(wordsOf)) {
      if (site.startsWith('#')) continue
      if (!rules.has(site)) rules.set(site, { site, download: [], upload: [], hours: [] })
      rules.get(site)![key].push(value.join(' '))
    }
  }
  return [...rules.values()].sort((a, b) => a.site.localeCompare(b.site))
}

/** Replaces a site's lines in the given keys, and keeps all other lines and comments. */
export function withRules(
  data: Record<string, string>,
  site: string,
  values: Partial<SiteValues>,
): Record<string, string> {
  const changed = { ...data }
  for (const key of keys) {
    const own = values[key]?.map((value) => `${site} ${wordsOf(value).join(' ')}`)
    if (own) changed[key] = [...linesOf(data[key]).filter((line) => wordsOf(line)[0] !== site), ...own].join('\n')
  }
  return changed
}
