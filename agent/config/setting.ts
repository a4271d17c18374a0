import type { Option } from 'commander'

/** A flag's value as commander gives it: text, a list for a variadic flag, or a switch. */
export type SettingValue = string | string[] | boolean

/** Values by key. A key is a flag's name without the dashes, such as `data-dir`. */
export type Settings = Map<string, SettingValue>

/** The flags that may appear in a configuration file, by key. */
export type SettingKeys = ReadonlyMap<string, Option>

/** A configuration that cannot be used. The message begins with the file and, where there is one, the line. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}

/** Whether the flag's value names a file or directory. */
export function isPathFlag(option: Option): boolean {
  return /<(file|directory)>/.test(option.flags)
}

/** The settings under commander's names: `data-dir` becomes `dataDir`. */
export function flagsOf(settings: Settings, keys: SettingKeys): Record<string, SettingValue> {
  return Object.fromEntries([...settings].map(([key, value]) => [keys.get(key)!.attributeName(), value]))
}

/** The reverse of `flagsOf`. Flags that are not settings are left out. */
export function settingsOf(flags: object, keys: SettingKeys): Settings {
  const settings: Settings = new Map()
  for (const [key, option] of keys) {
    const value = (flags as Record<string, SettingValue | undefined>)[option.attributeName()]
    if (value !== undefined) settings.set(key, value)
  }
  return settings
}

/** A value on one line, as it could be written in the file. */
export function valueText(value: SettingValue): string {
  return Array.isArray(value) ? `[${value.join(', ')}]` : String(value)
}

export function isSameValue(one: SettingValue | undefined, other: SettingValue | undefined): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}
