/** Finds a time zone's rules. `Intl` and `Date` are not used for that, because their rules are fixed when Bun is built. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { builtInZones, unpackZone } from './built-in.ts'
import { parseTzif } from './tzif.ts'
import type { Zone } from './zone.ts'

/** The zones in a directory of tzdata, unless it lacks the zone or is older than the built-in copy. Each file is read once. */
export class ZoneDatabase {
  readonly #directory: string
  /** Only zones that exist, so it has some 600 at most. */
  readonly #zones = new Map<string, Zone>()
  readonly #isOutdated: boolean

  constructor(directory: string) {
    this.#directory = directory
    // Linux has the first file, and macOS the second.
    const texts = ['tzdata.zi', '+VERSION'].map((file) => this.#read(file, (data) => data.toString('latin1', 0, 20)))
    const version = /\d{4}[a-z]/.exec(texts.join())?.[0]
    this.#isOutdated = version !== undefined && version < builtInZones().version
  }

  find(name: string): Zone | undefined {
    // This also excludes the files that are no IANA zones, such as `localtime` and `right/UTC`.
    const isFileName = (text: string): boolean => /^[A-Z][\w+-]*(\/[\w+-]+)*$/.test(text)
    const builtIn = builtInZones().zones.get(name.toLowerCase())
    const file = builtIn?.name ?? name
    const zone =
      this.#zones.get(file) ??
      (this.#isOutdated || !isFileName(file) ? undefined : this.#read(file, parseTzif)) ??
      (builtIn && unpackZone(builtIn.packed))
    if (zone) this.#zones.set(file, zone)
    return zone
  }

  #read<T>(file: string, parse: (data: Buffer) => T): T | undefined {
    try {
      return parse(readFileSync(join(this.#directory, file)))
    } catch {
      // As in Go, the built-in copy replaces a file that is missing or damaged.
      return undefined
    }
  }
}

/** An update of the server's tzdata applies after this time, without a restart. */
const rereadMs = 60_000
let current: { database: ZoneDatabase; readMs: number } | undefined

/** The zone with an IANA name, in any case, or with a fixed offset such as `+01:00`. */
export function zoneNamed(name: string): Zone | undefined {
  if (name === 'UTC') return () => 0
  const [, sign, hours, minutes = 0] = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?$/.exec(name) ?? []
  if (sign) return () => (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60_000 : 60_000)
  if (!current || performance.now() - current.readMs > rereadMs)
    current = { database: new ZoneDatabase(process.env.TZDIR || '/usr/share/zoneinfo'), readMs: performance.now() }
  return current.database.find(name)
}

/** Names such as `Europe/Berlin` and `UTC`. `Local` is none, and neither is an offset. */
export const isTimeZone = (name: string): boolean => /^[A-Za-z]/.test(name) && zoneNamed(name) !== undefined

/** `Intl` knows where each operating system stores the name. */
export const localZoneName = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone ?? ''

/** This machine's zone. One without an IANA name has the offsets that the operating system reports. */
export const localZone = (): Zone =>
  zoneNamed(localZoneName()) ?? ((timeMs) => -new Date(timeMs).getTimezoneOffset() * 60_000)
