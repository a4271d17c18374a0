/**
 * Settings that are stored in the cluster. A feature declares a schema for the keys of its ConfigMap or Secret in its `settings.ts`,
 * and reads the object with that schema. The functions in state/objects.ts turn the same schema into a check at admission, which
 * the feature's manifest names in `state`. Admission does not check the node's own writes, so an admin call that stores
 * settings must check them with the schema first.
 */
import type { ApiObject } from '../../api/object/object.ts'
import { shortened } from '../../api/object/short-text.ts'

/** Only administrators can write to this namespace. */
export const settingsNamespace = 'kube-system'

/** Whoever writes this ConfigMap can sign in as any user. */
export const authenticationConfigMap = 'authentication-configuration'

/** A new cluster is created with this ConfigMap. An upgraded cluster lacks it, and so asks no router for a port. */
export const portMappingConfigMap = 'skein-port-mapping'

/** Release 0.6.0 applies its safeguards only while this ConfigMap says so. */
export const safeguardsConfigMap = 'skein-safeguards'

export const backupConfigMap = 'skein-backup'
/** The credentials of backup destinations. */
export const backupSecrets = { type: 'skein.local/backup-destination', prefix: 'skein-backup-' }

/** Whether a write changes where the cluster's backups go. A Secret can do so, because it names the S3 endpoint. */
export function changesBackupDestinations(write: {
  definition: { group: string; resource: string }
  namespace: string
  object?: ApiObject
  current?: ApiObject
}): boolean {
  const { definition, namespace, object, current } = write
  if (definition.group !== '' || namespace !== settingsNamespace) return false
  const [before, after] = [current, object].map((one) => one?.data as SettingsData | undefined)
  if (definition.resource === 'secrets')
    return (object ?? current)?.type === backupSecrets.type && !Bun.deepEquals(before, after)
  if (definition.resource !== 'configmaps' || (object ?? current)?.metadata.name !== backupConfigMap) return false
  return before?.destinations !== after?.destinations
}

/** The data of a ConfigMap, or the decoded data of a Secret. */
export type SettingsData = Readonly<Record<string, string | undefined>>

/** Records a problem. The message says what is allowed; for a Secret it must not contain the value. */
export type Reject = (message: string) => undefined

export interface SettingKey<Value> {
  /** Parsed like a given value. */
  default?: string
  /** The key must be present. This says what it holds, such as `the URL of the ACME directory`. */
  required?: string
  /** For text in which indentation matters. Otherwise `parse` gets the text without surrounding white space. */
  keepsWhiteSpace?: boolean
  /** After `reject` it may still return the usable part of the value. */
  parse(text: string, reject: Reject): Value | undefined
}

export interface SettingsProblem {
  key: string
  message: string
  /** The problem is in how keys are combined, and the message names them. */
  isCombination?: boolean
}

export type Keys = Record<string, SettingKey<unknown>>
type ValueOf<Key> = Key extends SettingKey<infer Value> ? Value : never
type UsableValues<K extends Keys> = { [Name in keyof K]?: ValueOf<K[Name]> }
type ValidValues<K extends Keys> = {
  [Name in keyof K]: ValueOf<K[Name]> | (K[Name] extends { default: string } | { required: string } ? never : undefined)
}

export interface SettingsSpec<K extends Keys> {
  keys: K
  /** Values never appear in messages. */
  isSecret?: boolean
  /** Checks which keys go together. */
  checkCombination?(data: SettingsData, reject: (key: string, message: string) => void): void
  /** What the reader does about an unknown key, if it does not ignore it. Ends the warning about such a key. */
  unknownKeyEffect?: string
  /** The API refuses a new unknown key, because its effect is harmful. */
  refusesUnknownKeys?: boolean
}

export interface Inspection<K extends Keys> {
  /** What could be parsed, for a reader that goes on in spite of problems. */
  values: UsableValues<K>
  problems: SettingsProblem[]
  unknownKeys: string[]
}

export class SettingsSchema<K extends Keys = Keys> {
  readonly spec: SettingsSpec<K>

  constructor(spec: SettingsSpec<K>) {
    this.spec = spec
  }

  /** Finds every problem, and never throws. */
  inspect(data: SettingsData = {}): Inspection<K> {
    const { keys, checkCombination } = this.spec
    const problems: SettingsProblem[] = []
    const values: Record<string, unknown> = {}
    checkCombination?.(data, (key, message) => problems.push({ key, message, isCombination: true }))
    for (const [key, { default: fallback, required, keepsWhiteSpace, parse }] of Object.entries(keys)) {
      const reject: Reject = (message) => void problems.push({ key, message })
      const text = data[key] ?? fallback
      if (text !== undefined) values[key] = parse(keepsWhiteSpace ? text : text.trim(), reject)
      else if (required !== undefined) reject(`expected ${required}`)
    }
    const unknownKeys = Object.keys(data).filter((key) => !Object.hasOwn(keys, key))
    return { values: values as UsableValues<K>, problems, unknownKeys }
  }

  /** Throws an Error about the first unknown key or problem. */
  read(data: SettingsData = {}): ValidValues<K> {
    const { values, problems, unknownKeys } = this.inspect(data)
    const known = Object.keys(this.spec.keys)
    if (unknownKeys.length > 0) {
      const listed = [known.slice(0, -1).join(', '), known.at(-1)].filter(Boolean).join(' and ')
      throw new Error(`${unknownKeys[0]}: expected only ${listed}`)
    }
    if (problems.length === 0) return values as ValidValues<K>
    const { key, message, isCombination } = problems[0]!
    if (isCombination) throw new Error(message)
    const value = this.spec.isSecret ? undefined : data[key]
    throw new Error(value === undefined ? `${key}: ${message}` : `${key} ${shortened(value)}: ${message}`)
  }
}

/** The `data` of a Secret as text. */
export function decodeSecretData(data: Readonly<Record<string, string>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]))
}

export const maxLines = 1000

/** A key with one item on each line. Empty lines and comments are skipped. */
export function lines<Item>(parseLine: (line: string, reject: Reject) => Item | undefined): SettingKey<Item[]> {
  const parse = (text: string, reject: Reject): Item[] | undefined => {
    const all = text.split('\n').map((line) => line.trim())
    if (all.length > maxLines) return reject(`expected at most ${maxLines} lines`)
    return all.flatMap((line, index) =>
      line === '' || line.startsWith('#') ? [] : (parseLine(line, (why) => reject(`line ${index + 1}: ${why}`)) ?? []),
    )
  }
  return { parse }
}
