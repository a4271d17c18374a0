/** Checks at admission for the settings of features: see settings.ts. api/admission/object-checks.ts runs them. */
import type { ApiObject } from '../../api/object/object.ts'
import type { Finding, ObjectCheck, ObjectExists } from '../../api/object/object-check.ts'
import { shortened } from '../../api/object/short-text.ts'
import type { ConfigMap } from '../../api/schema/generated/types/core-v1.ts'
import { editDistance } from './nearest-key.ts'
import { type SettingsData, settingsNamespace } from './settings.ts'

const configMaps = [{ group: '', resource: 'configmaps' }]
const maxShownLength = 100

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
