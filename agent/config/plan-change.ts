import { mergeEntries } from './config-files.ts'
import type { ConfigEdits } from './edit-config.ts'
import type { ConfigEntry } from './parse-config.ts'
import { ConfigError, isSameValue, type Settings, type SettingValue, valueText } from './setting.ts'

/** One line of what `skein install` prints. */
export interface SettingChange {
  key: string
  /** What the node runs with now, and will run with. Both are equal for a flag that moves from the unit into the file. */
  from?: SettingValue
  to?: SettingValue
}

export interface ChangeRequest {
  /** The main file, the only one that is written. */
  file: string
  entries: readonly ConfigEntry[]
  /** The settings in force now. */
  before: Settings
  /** Later ones win. */
  edits: ConfigEdits
}

export interface PlannedChange {
  /** The edits that change the file. */
  edits: ConfigEdits
  /** The entries of all files afterwards; an edited one has line 0. */
  entries: ConfigEntry[]
  changes: SettingChange[]
}

/** The effect of edits to the main file. Throws ConfigError if a drop-in would override one of them. */
export function planChange({ file, entries, before, edits: wanted }: ChangeRequest): PlannedChange {
  const main = entries.filter((entry) => entry.file === file)
  const dropIns = entries.filter((entry) => entry.file !== file)
  const [inMain, inFiles] = [mergeEntries(main), mergeEntries(entries)]
  const edits = new Map(
    [...wanted].filter(([key, value]) => !isSameValue(inMain.get(key), value) && !isSameValue(inFiles.get(key), value)),
  )
  const edited = [...edits].flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value, appends: false, file, line: 0, itemLines: [] }],
  )
  const next = [...main.filter(({ key }) => !edits.has(key)), ...edited, ...dropIns]
  const after = mergeEntries(next)
  for (const [key, value] of wanted) {
    const other = dropIns.findLast((entry) => entry.key === key && (value === undefined || !entry.appends))
    if (other === undefined || isSameValue(after.get(key), value)) continue
    const result = value === undefined ? 'be removed' : `become ${valueText(value)}`
    throw new ConfigError(
      `${other.file}:${other.line}: ${key} is set here, which overrides ${file}, so it cannot ${result}. Change it here`,
    )
  }
  const keys = [...new Set([...before.keys(), ...after.keys()])]
  const changes = keys
    .map((key) => ({ key, from: before.get(key), to: after.get(key) }))
    .filter(({ key, from, to }) => edits.has(key) || !isSameValue(from, to))
  return { edits, entries: next, changes }
}

/** For `--append`: each list follows the values that the main file has for its key. A drop-in keeps its own values. */
export function appendedTo(existing: Settings, given: Settings): Settings {
  return new Map(
    [...given].map(([key, value]) => [
      key,
      Array.isArray(value) ? [...new Set([existing.get(key) ?? [], value].flat() as string[])] : value,
    ]),
  )
}

/** The values that a list loses because it is replaced by another. */
export function droppedValues({ from, to }: SettingChange): string[] {
  return Array.isArray(from) && Array.isArray(to) ? from.filter((value) => !to.includes(value)) : []
}

export function changeText({ key, from, to }: SettingChange): string {
  if (from === undefined) return `+ ${key}: ${valueText(to!)}`
  if (to === undefined) return `- ${key}: ${valueText(from)}`
  if (isSameValue(from, to)) return `= ${key}: ${valueText(to)} (taken over from the systemd unit)`
  return `~ ${key}: ${valueText(from)} -> ${valueText(to)}`
}
