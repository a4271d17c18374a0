/** Turns the cluster's values into settings of this release, and puts them below a node's own settings. Pure. */

import type { Settings } from '../../../../config/setting.ts'
import type { FlagDeclaration } from '../../../../framework/flags.ts'
import { nearestKey } from '../../../../framework/nearest-key.ts'

/** The texts of each key. Only a list has several. */
export type Values = Record<string, string[]>

/** As a value: the default, whatever a wider scope sets. */
export const defaultText = '[]'

export interface FlagRules {
  declarations: readonly FlagDeclaration[]
  /** Throws if a node could not start with these settings. */
  check(settings: Settings): unknown
}

/** The settings of a running node. */
export interface StartSettings {
  /** From its flags and files. */
  own: Map<string, { value: string; source: string }>
  /** From the cluster, without those that are overridden or skipped. */
  inForce: Values
  /** `inForce` as the configuration has them. */
  settings: Settings
  /** Stored values that do not fit the present files or release, each with the reason. */
  skipped: Map<string, string>
  /** Why the node could not start with these values from the cluster. */
  problemWith(values: Values): string | undefined
}

const keyOf = ({ usage }: FlagDeclaration): string => usage.split(' ')[0]!.slice(2)

export function keyProblem(key: string, declarations: readonly FlagDeclaration[]): string | undefined {
  const declared = declarations.find((one) => keyOf(one) === key)
  if (declared?.isRemote) return undefined
  if (declared || key === 'log-level' || key === 'log-format')
    return `${key} cannot be set from the cluster: set it on the server with skein install`
  const remote = declarations.filter(({ isRemote }) => isRemote).map(keyOf)
  return `unknown key "${key}"; the nearest valid key is "${nearestKey(key, remote)}"`
}

/** Throws an Error that names the key. */
function settingsOf(values: Values, declarations: readonly FlagDeclaration[]): Settings {
  const settings: Settings = new Map()
  for (const [key, texts] of Object.entries(values)) {
    const problem = keyProblem(key, declarations)
    if (problem) throw new Error(problem)
    const { usage } = declarations.find((one) => keyOf(one) === key)!
    const [text = defaultText] = texts
    const isList = usage.endsWith('...>') && !texts.includes(defaultText)
    if (isList) settings.set(key, texts)
    else if (texts.length > 1) throw new Error(`${key} has ${texts.length} values: keep one`)
    else if (text === defaultText) continue
    else if (usage.includes(' ')) settings.set(key, text)
    else if (text === 'true' || text === 'false') settings.set(key, text === 'true')
    else throw new Error(`${key} ${text}: expected true or false`)
  }
  return settings
}

export function valuesProblem(values: Values, { declarations, check }: FlagRules): string | undefined {
  try {
    check(settingsOf(values, declarations))
    return undefined
  } catch (error) {
    return (error as Error).message.replace(/^--/, '')
  }
}

export const withoutKeys = (values: Values, keys: { has(key: string): boolean }): Values =>
  Object.fromEntries(Object.entries(values).filter(([key]) => !keys.has(key)))

/** Keeps as many stored values as possible, because the node must start, and may need them to reach the cluster. */
export function combineSettings(stored: Values, own: StartSettings['own'], rules: FlagRules): StartSettings {
  const problemWith = (values: Values) => valuesProblem(values, rules)
  const skipped = new Map<string, string>()
  const wanted = withoutKeys(stored, own)
  const inForce: Values = Object.keys(wanted).length > 0 && problemWith(wanted) ? {} : wanted
  // The second pass adds the values that depend on a later key.
  for (const [key, texts] of [...Object.entries(wanted), ...Object.entries(wanted)]) {
    const problem = Object.hasOwn(inForce, key) ? undefined : problemWith({ ...inForce, [key]: texts })
    if (problem) skipped.set(key, problem)
    else {
      inForce[key] = texts
      skipped.delete(key)
    }
  }
  return { own, inForce, settings: settingsOf(inForce, rules.declarations), skipped, problemWith }
}
