/**
 * Start flags. One declaration gives the command-line flag, its help, the configuration file key (the flag's name without the
 * dashes), the validation and the typed value:
 *
 *     export const auditFlags = flagGroup({
 *       maxBackups: flag('--audit-log-maxbackup <number>', { help: '...', default: '4', parse: wholeNumber(0) }),
 *     })
 *
 * A feature's manifest names its group in `flags`, and its `start` finds the values in `options`. Every `skein` invocation loads
 * the manifests, so a feature's `flags.ts` may import only small modules without dependencies.
 */
import { resolve } from 'node:path'

/** A value that cannot be used. The message names the flag and says what is expected. */
export class OptionError extends Error {
  override readonly name = 'OptionError'
}

/** What the command line and the configuration file need to know about a flag. */
export interface FlagDeclaration {
  /** In commander's syntax, such as `--listen <address:port...>`. `<file>` and `<directory>` mark a path. */
  usage: string
  /** Includes the default. */
  help: string
  /** `skein uninstall` needs the flag to find what the node created, or only accepts it. Absent: it refuses the flag. */
  uninstall?: 'uses' | 'accepts'
  /**
   * The cluster's node settings may set it. Only for a flag that a restart with the old value undoes, that holds no secret and no
   * path of a program or file, and that `skein uninstall` does not need. Edge nodes can read its value.
   */
  isRemote?: true
}

/** Unparsed values under commander's names: `--data-dir` is `dataDir`. */
export type GivenFlags = Readonly<Record<string, string | readonly string[] | boolean | undefined>>

/** One flag or a group of flags, and the value that they are parsed into. */
export interface Flags<Value> {
  readonly declarations: readonly FlagDeclaration[]
  /** Throws OptionError. */
  parse(given: GivenFlags): Value
}

export type ValueOf<Declared> = Declared extends Flags<infer Value> ? Value : never

/** `flag` is the name with its dashes. A parser throws an Error whose message names the flag; see `refuse`. */
export type FlagParser<Text, Value> = (text: Text, flag: string) => Value

interface FlagSpec<Text, Value> extends Pick<FlagDeclaration, 'help' | 'uninstall' | 'isRemote'> {
  /** Parsed like a given value, and shown in the help. Without a default, the value of a flag that is not given is undefined. */
  default?: Text
  /** Describes a default that is decided later, such as `the host name`. */
  defaultHelp?: string
  parse: FlagParser<Text, Value>
}

interface DeclareFlag<Text> {
  <Value>(usage: string, spec: FlagSpec<Text, Value> & { default: Text }): Flags<Value>
  <Value>(usage: string, spec: FlagSpec<Text, Value>): Flags<Value | undefined>
}

/** A flag with one value. */
export const flag: DeclareFlag<string> = declareFlag

/** A flag with a list of values. Its usage ends in `...>`. */
export const listFlag: DeclareFlag<readonly string[]> = declareFlag

/** A flag without a value. In the configuration file it is `true` or `false`. */
export function switchFlag(usage: string, spec: Pick<FlagDeclaration, 'help' | 'isRemote'>): Flags<boolean> {
  return { declarations: [{ usage, ...spec }], parse: (given) => given[propertyName(usage)] === true }
}

function declareFlag<Text, Value>(usage: string, spec: FlagSpec<Text, Value>): Flags<Value> {
  const name = flagName(usage)
  const shownDefault = spec.defaultHelp ?? String(spec.default ?? '')
  const help = shownDefault === '' ? spec.help : `${spec.help} (default: ${shownDefault})`
  return {
    declarations: [{ usage, help, uninstall: spec.uninstall, isRemote: spec.isRemote }],
    parse(given) {
      const text = (given[propertyName(name)] as Text | undefined) ?? spec.default
      return text === undefined ? (undefined as Value) : asOptionError(() => spec.parse(text, name))
    },
  }
}

type Members = Record<string, Flags<unknown>>
type OptionalKeys<M extends Members> = { [K in keyof M]: undefined extends ValueOf<M[K]> ? K : never }[keyof M]
type GroupValue<M extends Members> = { [K in Exclude<keyof M, OptionalKeys<M>>]: ValueOf<M[K]> } & {
  [K in OptionalKeys<M>]?: ValueOf<M[K]>
}

/**
 * An object with a property for each member, without those that are undefined. Members are flags or other groups. `combine` checks
 * flags that depend on each other, and throws like a parser.
 */
export function flagGroup<M extends Members>(members: M): Flags<GroupValue<M>>
export function flagGroup<M extends Members, Value>(members: M, combine: (values: GroupValue<M>) => Value): Flags<Value>
export function flagGroup(members: Members, combine = (values: never): unknown => values): Flags<unknown> {
  return {
    declarations: Object.values(members).flatMap(({ declarations }) => declarations),
    parse(given) {
      const entries = Object.entries(members).map(([key, member]) => [key, member.parse(given)])
      const values = Object.fromEntries(entries.filter(([, value]) => value !== undefined))
      return asOptionError(() => combine(values as never))
    },
  }
}

/** The properties of several groups in one object. Throws if two groups declare the same flag or the same property. */
export function mergeFlags(groups: readonly Flags<object>[]): Flags<object> {
  const declarations = groups.flatMap((group) => group.declarations)
  assertUnique(declarations.map(({ usage }) => flagName(usage)))
  return {
    declarations,
    parse(given) {
      const entries = groups.flatMap((group) => Object.entries(group.parse(given)))
      assertUnique(entries.map(([key]) => key))
      return Object.fromEntries(entries)
    },
  }
}

function assertUnique(names: readonly string[]): void {
  const repeated = names.find((name, index) => names.indexOf(name) !== index)
  if (repeated !== undefined) throw new Error(`${repeated} is declared by two groups of flags`)
}

function asOptionError<Value>(parse: () => Value): Value {
  try {
    return parse()
  } catch (error) {
    throw error instanceof OptionError ? error : new OptionError((error as Error).message)
  }
}

function flagName(usage: string): string {
  return usage.split(' ')[0]!
}

/** The key of a flag in `GivenFlags`. */
export function propertyName(name: string): string {
  return name.slice(2).replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())
}

/** The usual error of a parser. Its form lets a value from the configuration file be reported with file and line. */
export function refuse(flag: string, text: string, expected: string): never {
  throw new OptionError(`${flag} ${text}: expected ${expected}`)
}

export const anyText: FlagParser<string, string> = (text) => text

/** A whole number from `least` to 99999, multiplied by `unit`. */
export function wholeNumber(least: number, unit = 1): FlagParser<string, number> {
  return (text, flag) =>
    /^\d{1,5}$/.test(text) && Number(text) >= least
      ? Number(text) * unit
      : refuse(flag, text, `a whole number from ${least} to 99999`)
}

/** One of these words, in any case. */
export function oneOf<const Word extends string>(...words: Word[]): FlagParser<string, Word> {
  return (text, flag) =>
    words.find((word) => word.toLowerCase() === text.trim().toLowerCase()) ?? refuse(flag, text, words.join(' or '))
}

/** A path, made absolute. An empty one comes from an unset shell variable, and must not mean the current directory. */
export const resolvedPath: FlagParser<string, string> = (text, flag) => {
  if (text.trim() === '') throw new OptionError(`${flag} is empty: give a path, or leave it out`)
  return resolve(text)
}

/** Parses each value of a list flag. */
export function each<Value>(parse: FlagParser<string, Value>): FlagParser<readonly string[], Value[]> {
  return (texts, flag) => texts.map((text) => parse(text, flag))
}

/** Like `each`, but one value may also hold several, separated by commas. */
export function eachOrCommas<Value>(parse: FlagParser<string, Value>): FlagParser<readonly string[], Value[]> {
  return (texts, flag) => texts.flatMap((text) => text.split(',')).map((text) => parse(text, flag))
}
