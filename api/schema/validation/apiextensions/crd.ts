/** Upstream: pkg/apis/apiextensions/validation of k8s.io/apiextensions-apiserver. */
import type {
  CustomResourceConversion,
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionSpec,
  CustomResourceDefinitionVersion,
} from '../../generated/types/apiextensions-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dns1035Label, dnsSubdomain } from '../rule/format.ts'
import { parseUrl } from '../rule/url.ts'
import { validateClientConfig, validateReviewVersions } from '../rule/webhook.ts'
import { sharedByVersions, validateVersionParts } from './version.ts'

export function validateCrd(definition: CustomResourceDefinition, errors: FieldErrors): void {
  const { spec, status } = definition
  validateGroup(spec.group, 'spec.group', errors)
  errors.oneOf('spec.scope', spec.scope, ['Cluster', 'Namespaced'])
  validateVersions(spec, errors)
  for (const name of ['plural', 'singular', 'kind', 'listKind'] as const) {
    if (!spec.names?.[name]) errors.required(`spec.names.${name}`)
  }
  validateNames(spec.names ?? {}, 'spec.names', errors)
  if (spec.conversion) validateConversion(spec.conversion, 'spec.conversion', errors)
  if (spec.preserveUnknownFields) {
    const instead = 'set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead'
    errors.invalid('spec.preserveUnknownFields', true, `cannot set to true, ${instead}`)
    if (spec.conversion && spec.conversion.strategy !== 'None') {
      const detail = 'must be None if spec.preserveUnknownFields is true'
      errors.invalid('spec.conversion.strategy', spec.conversion.strategy, detail)
    }
  }
  validateNames(status?.acceptedNames ?? {}, 'status.acceptedNames', errors)
  validateStoredVersions(status?.storedVersions ?? [], spec.versions ?? [], errors)
}

export function validateNewCrd(definition: CustomResourceDefinition, errors: FieldErrors): void {
  const { metadata, spec } = definition
  const name = metadata?.name ?? ''
  if (name !== '' && name !== `${spec.names?.plural ?? ''}.${spec.group ?? ''}`) {
    errors.invalid('metadata.name', name, 'must be spec.names.plural+"."+spec.group')
  }
  validateApproval(definition, errors)
}

export function validateCrdUpdate(
  definition: CustomResourceDefinition,
  current: CustomResourceDefinition,
  errors: FieldErrors,
): void {
  const isServed = current.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True')
  const keep = (path: string, now: unknown, before: unknown) => {
    if (now !== before) errors.invalid(path, now ?? '', 'field is immutable')
  }
  const [now, before] = [definition.spec, current.spec]
  if (isServed) {
    // Stored objects depend on these fields.
    keep('spec.scope', now.scope, before.scope)
    keep('spec.names.kind', now.names?.kind, before.names?.kind)
  }
  keep('spec.group', now.group, before.group)
  keep('spec.names.plural', now.names?.plural, before.names?.plural)
  if (approvalOf(definition).state !== approvalOf(current).state) validateApproval(definition, errors)
}

function validateGroup(group: string | undefined, path: string, errors: FieldErrors): void {
  if (!group) {
    errors.required(path)
    return
  }
  const wrong = dnsSubdomain(group)
  if (wrong.length > 0) errors.invalid(path, group, wrong.join(','))
  else if (!group.includes('.')) errors.invalid(path, group, 'should be a domain with at least one dot')
}

export function validateNames(names: Partial<CustomResourceDefinitionNames>, path: string, errors: FieldErrors): void {
  const check = (value: string, at: string, prefix = '') => {
    const wrong = dns1035Label(prefix === '' ? value : value.toLowerCase())
    if (wrong.length > 0) errors.invalid(`${path}.${at}`, value, prefix + wrong.join(','))
  }
  for (const name of ['plural', 'singular'] as const) if (names[name]) check(names[name], name)
  for (const name of ['kind', 'listKind'] as const) {
    if (names[name]) check(names[name], name, 'may have mixed case, but should otherwise match: ')
  }
  for (const name of ['shortNames', 'categories'] as const) {
    for (const [i, value] of (names[name] ?? []).entries()) check(value, `${name}[${i}]`)
  }
  if (names.kind && names.kind === names.listKind) {
    errors.invalid(`${path}.listKind`, names.listKind, 'kind and listKind may not be the same')
  }
}

function validateVersions(spec: CustomResourceDefinitionSpec, errors: FieldErrors): void {
  const { versions = [] } = spec
  const shared = sharedByVersions(versions)
  const names = new Set<string>()
  for (const [i, version] of versions.entries()) {
    const path = `spec.versions[${i}]`
    names.add(version.name)
    if (!version.schema?.openAPIV3Schema) errors.required(`${path}.schema.openAPIV3Schema`)
    const wrong = dns1035Label(version.name ?? '')
    if (wrong.length > 0) {
      errors.invalid(`${path}.name`, version.name, wrong.join(','))
      if (i === 0 && version.name) errors.invalid('spec.version', version.name, wrong.join(','))
    }
    validateDeprecation(version, `${path}.deprecationWarning`, errors)
    const { subresources } = version
    validateVersionParts(version, (part) => !shared.has(part), subresources?.status !== undefined, path, errors)
  }
  const [first] = versions
  const hasStatus = versions.some(({ subresources }) => subresources?.status !== undefined)
  if (first) validateVersionParts(first, (part) => shared.has(part), hasStatus, 'spec', errors)
  if (names.size < versions.length) errors.invalid('spec.versions', versions, 'must contain unique version names')
  if (versions.filter(({ storage }) => storage).length !== 1) {
    errors.invalid('spec.versions', versions, 'must have exactly one version marked as storage version')
  }
}

const maxWarningBytes = 256

function validateDeprecation(version: CustomResourceDefinitionVersion, path: string, errors: FieldErrors): void {
  const { deprecated, deprecationWarning: warning } = version
  if (warning === undefined) return
  const fail = (detail: string) => errors.invalid(path, warning, detail)
  if (!deprecated) {
    fail('can only be set for deprecated versions')
    return
  }
  if (Buffer.byteLength(warning) > maxWarningBytes) fail(`must be <= ${maxWarningBytes} characters long`)
  if (warning === '') fail('must not be an empty string')
  const unprintable = warning.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u)
  if (unprintable < 0) return
  const index = Buffer.byteLength(warning.slice(0, unprintable))
  fail(`must only contain printable UTF-8 characters; non-printable character found at index ${index}`)
}

function validateConversion(conversion: CustomResourceConversion, path: string, errors: FieldErrors): void {
  const { strategy, webhook } = conversion
  errors.oneOf(`${path}.strategy`, strategy, ['None', 'Webhook'])
  const { clientConfig, conversionReviewVersions: versions = [] } = webhook ?? {}
  // Upstream's messages use the field names of v1beta1.
  const [configPath, versionsPath] = [`${path}.webhookClientConfig`, `${path}.conversionReviewVersions`]
  if (strategy !== 'Webhook') {
    const detail = 'should not be set when strategy is not set to Webhook'
    if (clientConfig) errors.forbidden(configPath, detail)
    if (versions.length > 0) errors.forbidden(versionsPath, detail)
    return
  }
  if (clientConfig) validateClientConfig(clientConfig, configPath, errors)
  else errors.required(configPath, 'required when strategy is set to Webhook')
  validateReviewVersions(versions, versionsPath, errors)
}

/** Objects may still be stored in a former storage version, so it must stay listed until they are migrated. */
function validateStoredVersions(
  stored: string[],
  versions: CustomResourceDefinitionVersion[],
  errors: FieldErrors,
): void {
  const path = 'status.storedVersions'
  if (stored.length === 0) {
    errors.invalid(path, stored, 'must have at least one stored version')
    return
  }
  for (const { name, storage } of versions) {
    if (storage && !stored.includes(name)) errors.invalid(path, stored, `must have the storage version ${name}`)
  }
  const known = new Set(versions.map(({ name }) => name))
  for (const [i, name] of stored.entries()) {
    if (known.has(name)) continue
    const detail =
      `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a ` +
      `storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`
    errors.invalid(`${path}[${i}]`, name, detail)
  }
}

const approval = 'api-approved.kubernetes.io'

type Approval = { state: 'none' | 'missing' | 'given' | 'invalid'; reason: string }

/** Groups under k8s.io and kubernetes.io need the Kubernetes project's approval. */
function approvalOf({ metadata, spec }: CustomResourceDefinition): Approval {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(spec.group ?? '')) return { state: 'none', reason: '' }
  const value = metadata?.annotations?.[approval] ?? ''
  const needed = `protected groups must have approval annotation "${approval}"`
  const see = 'see https://github.com/kubernetes/enhancements/pull/1111'
  if (value === '') return { state: 'missing', reason: `${needed}, ${see}` }
  const url = parseUrl(value)
  const isUrl = typeof url !== 'string' && url.host !== '' && url.scheme !== ''
  if (isUrl || value.startsWith('unapproved')) return { state: 'given', reason: '' }
  return { state: 'invalid', reason: `${needed} with either a URL or a reason starting with "unapproved", ${see}` }
}

function validateApproval(definition: CustomResourceDefinition, errors: FieldErrors): void {
  const { state, reason } = approvalOf(definition)
  const path = `metadata.annotations[${approval}]`
  if (state === 'missing') errors.required(path, reason)
  if (state === 'invalid') errors.invalid(path, definition.metadata?.annotations?.[approval], reason)
}
