/** Declares ConfigMaps and Secrets, and derives their checks at admission from their schemas. */

import type { ApiObject } from '../../../api/object/object.ts'
import type { Finding, ObjectCheck } from '../../../api/object/object-check.ts'
import { secrets } from '../../../api/schema/generated/resources.ts'
import type { ConfigMap, Secret } from '../../../api/schema/generated/types/core-v1.ts'
import { nearestKey } from '../nearest-key.ts'
import {
  decodeSecretData,
  type Keys,
  settingsNamespace as namespace,
  type SettingsData,
  type SettingsSchema,
} from '../settings.ts'
import { invalidValue, systemConfigMapCheck, warningAbout } from '../settings-checks.ts'
import type { DeclaredObject } from './declaration.ts'

/** Finding the nearest key takes time, and only a few warnings are shown. */
const maxUnknownKeys = 16

type Details = Pick<DeclaredObject, 'about'> &
  Partial<Pick<DeclaredObject, 'namespace' | 'isManaged' | 'check' | 'exportedData'>>
type Described<K> = Details & { keys: Record<keyof NoInfer<K>, string> }
type OnEdge = Pick<DeclaredObject, 'edge'>

export function configMap(name: string, details: Details & OnEdge): DeclaredObject {
  return { kind: 'ConfigMap', namespace, name, ...details }
}

export function secret(name: string, details: Details & { type?: string }): DeclaredObject {
  return { kind: 'Secret', namespace, name, ...details }
}

export function configMapSettings<K extends Keys>(
  name: string,
  schema: SettingsSchema<K>,
  details: Described<K> & OnEdge,
): DeclaredObject {
  const check = systemConfigMapCheck(name, (data) => schemaFindings(schema, data, false))
  return { ...configMap(name, details), schema, check }
}

/** Whoever edits this ConfigMap gets a warning with the advice. */
export function managedConfigMap(name: string, advice: string, details: Details & OnEdge): DeclaredObject {
  const warning = warningAbout('data', `Skein writes this ConfigMap and overwrites changes: ${advice}`)
  return configMap(name, { ...details, isManaged: true, check: systemConfigMapCheck(name, () => [warning]) })
}

/** One Secret by its name, or all Secrets of a type. `otherName` is the severity of a name without their prefix. */
export function secretSettings<K extends Keys>(
  which: string | { type: string; prefix: string },
  schema: SettingsSchema<K>,
  { otherName = 'warning', ...details }: Described<K> & { otherName?: Finding['severity'] },
): DeclaredObject {
  const isOne = typeof which === 'string'
  const { type, prefix } = isOne ? { type: 'Opaque', prefix: which } : which
  const check: ObjectCheck = {
    resources: [secrets],
    matches: ({ metadata, type: given }) =>
      metadata.namespace === namespace &&
      (isOne ? metadata.name === which : given === type || metadata.name?.startsWith(prefix) === true),
    inspect(object) {
      if (object.type !== type) return [warningAbout('type', `Skein reads this Secret only if its type is ${type}`)]
      const findings = schemaFindings(schema, decodeSecretData((object as Secret).data), true)
      const { name = '' } = object.metadata
      const wrongName = invalidValue('metadata.name', name, `expected a name that begins with ${prefix}`)
      return name.startsWith(prefix) ? findings : [{ ...wrongName, severity: otherName }, ...findings]
    },
  }
  return { ...(isOne ? secret(which, details) : secret(`${prefix}NAME`, { ...details, type })), schema, check }
}

function schemaFindings(schema: SettingsSchema, data: SettingsData, isSecret: boolean): Finding[] {
  const { problems, unknownKeys } = schema.inspect(data)
  const isUnchangedAt = (key: string) => (stored: ApiObject) => {
    const storedData = (stored as ConfigMap | Secret).data
    return (isSecret ? decodeSecretData(storedData) : storedData)?.[key] === data[key]
  }
  const errors = problems.map(({ key, message }): Finding => {
    const [field, value, isUnchanged] = [`data[${key}]`, data[key], isUnchangedAt(key)]
    if (value !== undefined && !isSecret) return invalidValue(field, value, message, isUnchanged)
    const [reason, prefix] =
      value === undefined ? ['FieldValueRequired', 'Required value'] : ['FieldValueInvalid', 'Invalid value']
    return { severity: 'error', reason, field, message: `${prefix}: ${message}`, isUnchanged }
  })
  const { keys, refusesUnknownKeys, unknownKeyEffect = 'This release ignores the key' } = schema.spec
  const unknown = unknownKeys.slice(0, maxUnknownKeys).map((key): Finding => {
    const nearest = nearestKey(key, Object.keys(keys))
    const warning = warningAbout(
      `data[${key}]`,
      `unknown key; the nearest valid key is "${nearest}". ${unknownKeyEffect}`,
    )
    return refusesUnknownKeys ? { ...warning, severity: 'error', isUnchanged: isUnchangedAt(key) } : warning
  })
  return [...errors, ...unknown]
}
