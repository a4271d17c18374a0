/** The copy of tzdata inside the executable: the data file of moment-timezone, without that library, which needs 8 MB more. */
import { type Zone, zoneWithChanges } from './zone.ts'

interface PackedData {
  version: string
  /** `name|abbreviations|offsets|indexes|changes|population`, with numbers in base 60. */
  zones: string[]
  /** `name|alias` */
  links: string[]
}

export interface BuiltInZones {
  /** Of tzdata, such as `2026f`. */
  version: string
  /** By name in lower case. */
  zones: Map<string, { name: string; packed: string }>
}

let loaded: BuiltInZones | undefined

/** Loaded on first use, because most nodes need no zone but UTC. */
export function builtInZones(): BuiltInZones {
  if (loaded) return loaded
  const { version, zones, links } = require('moment-timezone/data/packed/latest.json') as PackedData
  loaded = { version, zones: new Map() }
  for (const packed of zones) {
    const name = packed.slice(0, packed.indexOf('|'))
    loaded.zones.set(name.toLowerCase(), { name, packed })
  }
  for (const link of links) {
    const [target = '', name = ''] = link.split('|')
    loaded.zones.set(name.toLowerCase(), { name, packed: loaded.zones.get(target.toLowerCase())!.packed })
  }
  return loaded
}

const digits = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWX'

/** The text counts minutes. Its fraction has one digit, which is the seconds. */
function secondsOf(text: string): number {
  const [minutes = '', seconds = '0'] = text.replace('-', '').split('.')
  const value = [...minutes, seconds].reduce((sum, digit) => sum * 60 + digits.indexOf(digit), 0)
  return text.startsWith('-') ? -value : value
}

export function unpackZone(packed: string): Zone {
  const [, , offsets = '', indexes = '', changes = ''] = packed.split('|')
  const westwards = offsets.split(' ').map(secondsOf)
  const offsetsMs = [...indexes].map((index) => 0 - westwards[digits.indexOf(index)]! * 1000)
  const changesMs: number[] = []
  for (const step of changes.match(/\S+/g) ?? []) changesMs.push((changesMs.at(-1) ?? 0) + secondsOf(step) * 1000)
  return zoneWithChanges(changesMs, offsetsMs)
}
