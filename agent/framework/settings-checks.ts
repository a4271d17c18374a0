/** Checks at admission for the settings of features: see settings.ts. api/admission/object-checks.ts runs them. */
import type { ApiObject } from '../../api/object/object.ts'
import type { Finding, ObjectCheck, ObjectExists } from '../../api/object/object-check.ts'
import { shortened } from '../../api/object/short-text.ts'
import type { ConfigMap, Secret } from '../../api/schema/generated/types/core-v1.ts'
import { editDistance, nearestKey } from './nearest-key.ts'
import { decodeSecretData, type SettingsData, type SettingsSchema, settingsNamespace } from './settings.ts'
import { loadState } from './state/declaration.ts'

export type { StateModule as SettingsModule } from './state/declaration.ts'

type Inspected = Pick<SettingsSchema, 'inspect'> & { spec: Pick<SettingsSchema['spec'], 'keys' | 'unknownKeyEffect'> }

/** A check that follows from a schema. The reference manual lists the schema's keys under the title. */
export interface SettingsCheck extends ObjectCheck {
  title: string
  schema: Inspected
}

const configMaps = [{ group: '', resource: 'configmaps' }]
const secrets = [{ group: '', resource: 'secrets' }]
const maxShownLength = 100
/** Finding the nearest key takes time, and only a few warnings are shown. */
const maxUnknownKeys = 16

const quoted = (text: string): string => JSON.stringify(shortened(text, maxShownLength))

export function warningAbout(field: string, message: string): Finding {
  return { severity: 'warning', reason: 'FieldValueInvalid', field, message }
}

/** `value` is shown in the message, so it must not be secret. */
export function invalidValue(
  field: string,
  value: string,
  message: string,
  isUnchanged?: Finding['isUnchanged'],
): Finding {
  const text = `Invalid value: ${quoted(value)}: ${message}`
  return { severity: 'error', reason: 'FieldValueInvalid', field, message: text, isUnchanged }
}

/** Matches one ConfigMap in kube-system. */
export function systemConfigMapCheck(name: string, inspect: (data: SettingsData) => Finding[]): ObjectCheck {
  return {
    resources: configMaps,
    matches: ({ metadata }) => metadata.name === name && metadata.namespace === settingsNamespace,
    inspect(object) {
      const { data = {}, binaryData = {} } = object as ConfigMap
      const notText = Object.keys(binaryData).map((key) =>
        warningAbout(`binaryData[${key}]`, 'is not read: put the value into data, as UTF-8 text'),
      )
      return [...inspect(data), ...notText]
    },
  }
}

/** A ConfigMap in kube-system whose keys the schema describes. */
export function configMapSettings(name: string, schema: Inspected): SettingsCheck {
  const check = systemConfigMapCheck(name, (data) => schemaFindings(schema, data, false))
  return { ...check, title: `ConfigMap ${name}`, schema }
}

/** A ConfigMap in kube-system that holds state of Skein's, and no settings. */
export function managedConfigMap(name: string, advice: string): ObjectCheck {
  return systemConfigMapCheck(name, () => [
    warningAbout('data', `Skein writes this ConfigMap and overwrites changes: ${advice}`),
  ])
}

export interface SettingsSecrets {
  type: string
  /** The name of each Secret begins with this. */
  prefix: string
}

/** The Secrets of one type in kube-system. `otherName` is the severity of a name without the prefix. */
export function secretSettings(
  { type, prefix }: SettingsSecrets,
  schema: Inspected,
  otherName: Finding['severity'],
): SettingsCheck {
  const hasPrefix = ({ metadata }: ApiObject) => metadata.name?.startsWith(prefix) === true
  const hasType = (object: ApiObject) => (object as Secret).type === type
  return {
    title: `Secret ${prefix}NAME of type ${type}`,
    schema,
    resources: secrets,
    matches: (object) => object.metadata.namespace === settingsNamespace && (hasType(object) || hasPrefix(object)),
    inspect(object) {
      if (!hasType(object)) return [warningAbout('type', `Skein reads this Secret only if its type is ${type}`)]
      const findings = schemaFindings(schema, decodeSecretData((object as Secret).data), true)
      if (hasPrefix(object)) return findings
      const name = invalidValue(
        'metadata.name',
        object.metadata.name ?? '',
        `expected a name that begins with ${prefix}`,
      )
      return [{ ...name, severity: otherName }, ...findings]
    },
  }
}

function schemaFindings(schema: Inspected, data: SettingsData, isSecret: boolean): Finding[] {
  const { problems, unknownKeys } = schema.inspect(data)
  const errors = problems.map(({ key, message }): Finding => {
    const [field, value] = [`data[${key}]`, data[key]]
    const isUnchanged = (stored: ApiObject) => {
      const storedData = (stored as ConfigMap | Secret).data
      return (isSecret ? decodeSecretData(storedData) : storedData)?.[key] === value
    }
    if (value !== undefined && !isSecret) return invalidValue(field, value, message, isUnchanged)
    const [reason, prefix] =
      value === undefined ? ['FieldValueRequired', 'Required value'] : ['FieldValueInvalid', 'Invalid value']
    return { severity: 'error', reason, field, message: `${prefix}: ${message}`, isUnchanged }
  })
  const { keys, unknownKeyEffect = 'This release ignores the key' } = schema.spec
  const warnings = unknownKeys.slice(0, maxUnknownKeys).map((key) => {
    const nearest = nearestKey(key, Object.keys(keys))
    return warningAbout(`data[${key}]`, `unknown key; the nearest valid key is "${nearest}". ${unknownKeyEffect}`)
  })
  return [...errors, ...warnings]
}

/** Returns a message for each problem with the value of an annotation or label. */
export type MetadataRule = (value: string, object: ApiObject, exists: ObjectExists) => string[] | Promise<string[]>

const ownPrefix = 'skein.local/'
const maxTypos = 2

/**
 * Annotations or labels that Skein reads, by name. Problems are only warnings, because the object has another purpose and must still
 * apply. A misspelled `skein.local/` name gets a warning too.
 */
export function metadataSettings(
  resources: ObjectCheck['resources'],
  field: 'annotations' | 'labels',
  rules: Readonly<Record<string, MetadataRule>>,
): ObjectCheck {
  const isRelevant = (name: string) => name.startsWith(ownPrefix) || Object.hasOwn(rules, name)
  const ownNames = Object.keys(rules).filter((name) => name.startsWith(ownPrefix))
  const misspellings = (name: string) =>
    ownNames
      .filter(
        (own) => Math.abs(own.length - name.length) <= maxTypos && editDistance(name.toLowerCase(), own) <= maxTypos,
      )
      .map((own) => `unknown name, which has no effect; the nearest valid name is "${own}"`)
  return {
    resources,
    matches: ({ metadata }) => metadata[field] !== undefined && Object.keys(metadata[field]).some(isRelevant),
    async inspect(object, exists) {
      const findings: Finding[] = []
      for (const [name, value] of Object.entries(object.metadata[field] ?? {})) {
        if (!isRelevant(name)) continue
        const messages = Object.hasOwn(rules, name) ? await rules[name]!(value, object, exists) : misspellings(name)
        findings.push(...messages.map((message) => warningAbout(`metadata.${field}[${name}]`, message)))
      }
      return findings
    },
  }
}

export const loadSettingsChecks = async (...given: Parameters<typeof loadState>) => (await loadState(...given)).checks
