/** What another controller's settings do in Skein. `scripts/reference` turns such lists into tables of the manual. */
export interface CatalogueEntry {
  names: string[]
  /** kubectl warns of all but `supported`. `closes`: the setting restricts access, so requests are refused. */
  support: 'supported' | 'ignored' | 'closes'
  /** Markdown. */
  note: string
  /** The values that ask for what the proxy does anyway, and cause no warning. */
  harmless: string[]
}

/** `names` are separated by white space. */
const entry =
  (support: CatalogueEntry['support']) =>
  (names: string, note = '', ...harmless: string[]): CatalogueEntry => ({
    names: names.trim().split(/\s+/),
    support,
    note,
    harmless,
  })

export const supported = entry('supported')
export const ignored = entry('ignored')
export const closes = entry('closes')

export const byName = (entries: readonly CatalogueEntry[]): Map<string, CatalogueEntry> =>
  new Map(entries.flatMap((one) => one.names.map((name) => [name, one])))
