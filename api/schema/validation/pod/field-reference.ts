/**
 * What containers are told of their own pod, by variables and by files. Upstream: validateObjectFieldSelector and
 * validateContainerResourceFieldSelector.
 */
import type * as core from '../../generated/types/core-v1.ts'
import { parseQuantity } from '../../quantity.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { qualifiedName } from '../rule/format.ts'

export const variableFields = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
]

export const fileFields = [
  'metadata.name',
  'metadata.namespace',
  'metadata.labels',
  'metadata.annotations',
  'metadata.uid',
]

/** Fields that some API version knows: of these it is said which are supported, others cannot even be converted. */
const knownFields = new Set([
  ...variableFields,
  ...fileFields,
  'spec.restartPolicy',
  'spec.schedulerName',
  'spec.host',
  'status.phase',
])

/** `metadata.labels['key']`: the field and the key. */
function subscripted(fieldPath: string): [field: string, key: string] | undefined {
  const at = fieldPath.indexOf("['")
  return at > 0 && fieldPath.endsWith("']") ? [fieldPath.slice(0, at), fieldPath.slice(at + 2, -2)] : undefined
}

export function validateFieldReference(
  { apiVersion, fieldPath }: core.ObjectFieldSelector,
  path: string,
  supported: readonly string[],
  errors: FieldErrors,
): void {
  if (!apiVersion) errors.required(`${path}.apiVersion`)
  else if (!fieldPath) errors.required(`${path}.fieldPath`)
  else {
    const [field, key] = subscripted(fieldPath) ?? [fieldPath]
    const isKnown = key === undefined ? knownFields.has(field) : /^metadata\.(annotations|labels)$/.test(field)
    const refuse = (why: string) => errors.invalid(`${path}.fieldPath`, fieldPath, `error converting fieldPath: ${why}`)
    if (apiVersion !== 'v1') refuse(`unsupported pod version: ${apiVersion}`)
    else if (!isKnown)
      refuse(`field label ${key === undefined ? 'not supported' : 'does not support subscript'}: ${fieldPath}`)
    else if (key === undefined) {
      const meant = field === 'spec.host' ? 'spec.nodeName' : field
      if (!supported.includes(meant)) errors.notSupported(`${path}.fieldPath`, meant, supported)
    } else {
      const named = field === 'metadata.annotations' ? key.toLowerCase() : key
      errors.invalidAll(path, named, qualifiedName(named))
    }
  }
}

const resources = ['cpu', 'memory', 'ephemeral-storage'].flatMap((name) => [`limits.${name}`, `requests.${name}`])
const sizes = ['1', ...['k', 'M', 'G', 'T', 'P', 'E'].flatMap((unit) => [`1${unit}`, `1${unit === 'k' ? 'K' : unit}i`])]

/** Files name their container; variables mean their own. */
export function validateResourceReference(
  { containerName, resource, divisor }: core.ResourceFieldSelector,
  path: string,
  isFile: boolean,
  errors: FieldErrors,
): void {
  const isOfHugePages = /^(limits|requests)\.hugepages-/.test(resource)
  if (isFile && !containerName) errors.required(`${path}.containerName`)
  else if (!resource) errors.required(`${path}.resource`)
  else if (!resources.includes(resource) && !isOfHugePages) errors.notSupported(`${path}.resource`, resource, resources)
  if (!divisor || parseQuantity(divisor)?.nanos === 0n) return
  if (!resources.includes(resource) && !isOfHugePages) return
  const isOfCpu = resource.endsWith('.cpu')
  if ((isOfCpu ? ['1m', '1'] : sizes).includes(divisor)) return
  const name = isOfHugePages ? 'hugepages' : resource.slice(resource.indexOf('.') + 1)
  const what = name === 'ephemeral-storage' ? 'local ephemeral storage' : name
  const listed = isOfCpu ? '1m and 1' : '1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, 1Gi, 1Ti, 1Pi, 1Ei'
  errors.invalid(`${path}.divisor`, resource, `only divisor's values ${listed} are supported with the ${what} resource`)
}
