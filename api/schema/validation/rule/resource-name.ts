/**
 * Names of what is counted (`cpu`, `requests.storage`, `example.com/printer`), and amounts of it. Upstream:
 * pkg/apis/core/helper/helpers.go, validateResourceName and its neighbours in pkg/apis/core/validation.
 */
import type { FieldErrors } from './field-error.ts'
import { qualifiedName } from './format.ts'

const counted = [
  'pods',
  'resourcequotas',
  'services',
  'replicationcontrollers',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
]
const ofContainers = new Set(['cpu', 'memory', 'ephemeral-storage'])
const integers = new Set(counted)
const ofQuotas = new Set([
  ...counted,
  ...ofContainers,
  'requests.storage',
  ...[...ofContainers].flatMap((name) => [`requests.${name}`, `limits.${name}`]),
])

const isHugePages = (name: string) => name.startsWith('hugepages-')
export const isQuotaResource = (name: string) =>
  ofQuotas.has(name) || isHugePages(name) || name.startsWith('requests.hugepages-')

/** Kubernetes' own, not those of a device plugin. */
const isNative = (name: string) => !name.includes('/') || name.includes('kubernetes.io/')

export function isExtended(name: string): boolean {
  return !isNative(name) && !name.startsWith('requests.') && qualifiedName(`requests.${name}`).length === 0
}

/** More of it may be promised than there is. */
export const mayOvercommit = (name: string) => isNative(name) && !isHugePages(name)

export function resourceName(name: string): string[] {
  const errors = qualifiedName(name)
  if (errors.length > 0 || name.includes('/') || isQuotaResource(name) || name === 'storage') return errors
  return ['must be a standard resource type or fully qualified']
}

/** One that containers ask for. */
export function containerResourceName(name: string): string[] {
  const errors = resourceName(name)
  if (!name.includes('/')) {
    if (!ofContainers.has(name) && !isHugePages(name)) errors.push('must be a standard resource for containers')
  } else if (!isNative(name) && !isExtended(name)) errors.push("doesn't follow extended resource name standard")
  return errors
}

/** One that a quota bounds. */
export function quotaResourceName(name: string): string[] {
  const errors = resourceName(name)
  return name.includes('/') || isQuotaResource(name) ? errors : [...errors, 'must be a standard resource for quota']
}

/** `amount` is a canonical quantity: parts of one end with their unit. */
export function validateResourceAmount(name: string, amount: string, path: string, errors: FieldErrors): void {
  if (amount.startsWith('-')) errors.invalid(path, amount, 'must be greater than or equal to 0')
  if (!/[num]$|e-/.test(amount)) return
  if (integers.has(name) || isExtended(name)) errors.invalid(path, amount, 'must be an integer')
}

/** What a quota bounds or a node has, by its names. */
export function validateResourceAmounts(
  amounts: Record<string, string> | undefined,
  path: (name: string) => string,
  errors: FieldErrors,
  nameRule?: (name: string) => string[],
): void {
  for (const name in amounts) {
    const at = path(name)
    if (nameRule) errors.invalidAll(at, name, nameRule(name))
    validateResourceAmount(name, amounts[name]!, at, errors)
  }
}
