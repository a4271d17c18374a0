/** What devices a claim, or a template of claims, asks for. Upstream: pkg/apis/resource/validation. */
import type * as resource from '../../generated/types/resource-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'
import { validateItems, validateUniqueItems } from '../rule/list.ts'
import { validateReference, validateTemplateMetadata } from '../rule/metadata.ts'
import { validateFullyQualifiedName, validateLabel } from './name.ts'
import { validateConfiguration, validateSelectors, validateTolerations } from './selection.ts'

const maxItems = 32
const maxAlternatives = 8

export function validateResourceClaim({ spec }: resource.ResourceClaim, errors: FieldErrors): void {
  validateClaimSpec(spec, 'spec', errors)
}

export function validateResourceClaimTemplate({ spec }: resource.ResourceClaimTemplate, errors: FieldErrors): void {
  validateTemplateMetadata(spec.metadata ?? {}, 'spec.metadata', errors)
  validateClaimSpec(spec.spec, 'spec.spec', errors)
}

function validateClaimSpec({ devices = {} }: resource.ResourceClaimSpec, path: string, errors: FieldErrors): void {
  const { requests, constraints, config } = devices
  const at = `${path}.devices`
  const names = requestNames(requests)
  validateUniqueItems(requests, `${at}.requests`, maxItems, ({ name }) => name, errors, validateRequest)
  validateItems(constraints, `${at}.constraints`, maxItems, errors, (constraint, constraintAt) => {
    validateRequestNames(constraint.requests, `${constraintAt}.requests`, names, errors)
    validateConstraint(constraint, constraintAt, errors)
  })
  validateItems(config, `${at}.config`, maxItems, errors, (one, configAt) => {
    validateRequestNames(one.requests, `${configAt}.requests`, names, errors)
    validateConfiguration(one, configAt, errors)
  })
}

function validateRequest(request: resource.DeviceRequest, path: string, errors: FieldErrors): void {
  const { name, exactly, firstAvailable } = request
  validateLabel(name, `${path}.name`, errors)
  const rule = 'exactly one of `exactly` or `firstAvailable` is required'
  if (exactly && firstAvailable) errors.invalid(path, null, `${rule}, but multiple fields are set`)
  else if (exactly) validateDevices(exactly, `${path}.exactly`, errors)
  else if (firstAvailable) {
    const at = `${path}.firstAvailable`
    validateUniqueItems(
      firstAvailable,
      at,
      maxAlternatives,
      (one) => one.name,
      errors,
      (one, oneAt) => {
        validateLabel(one.name, `${oneAt}.name`, errors)
        validateDevices(one, oneAt, errors)
      },
    )
  } else errors.required(path, rule)
}

function validateDevices(
  request: resource.ExactDeviceRequest | resource.DeviceSubRequest,
  path: string,
  errors: FieldErrors,
): void {
  const { deviceClassName, selectors, allocationMode = '', count = 0, tolerations } = request
  validateReference(deviceClassName, `${path}.deviceClassName`, errors, dnsSubdomain)
  validateSelectors(selectors, `${path}.selectors`, errors)
  if (allocationMode === 'All') {
    if (count !== 0) errors.invalid(`${path}.count`, count, "must not be specified when allocationMode is 'All'")
  } else if (allocationMode === 'ExactCount') {
    if (count <= 0) errors.invalid(`${path}.count`, count, 'must be greater than zero')
  } else errors.notSupported(`${path}.allocationMode`, allocationMode, ['All', 'ExactCount'])
  validateTolerations(tolerations, `${path}.tolerations`, errors)
}

function validateConstraint(constraint: resource.DeviceConstraint, path: string, errors: FieldErrors): void {
  const { matchAttribute, distinctAttribute } = constraint
  if (matchAttribute !== undefined) validateFullyQualifiedName(matchAttribute, `${path}.matchAttribute`, errors)
  else if (distinctAttribute !== undefined) {
    validateFullyQualifiedName(distinctAttribute, `${path}.distinctAttribute`, errors)
  } else {
    const rule = 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set'
    errors.required(path, rule)
  }
}

/** `request`, and `request/alternative` where it has some. */
export type RequestNames = ReadonlySet<string>

export function requestNames(requests: resource.DeviceRequest[] = []): RequestNames {
  return new Set(
    requests.flatMap(({ name, firstAvailable = [] }) => [name, ...firstAvailable.map((one) => `${name}/${one.name}`)]),
  )
}

export function validateRequestNames(
  requests: string[] | undefined,
  path: string,
  names: RequestNames,
  errors: FieldErrors,
): void {
  validateUniqueItems(requests, path, maxItems, String, errors, (name, at) => {
    validateRequestName(name, at, names, errors)
  })
}

export function validateRequestName(name: string, path: string, names: RequestNames, errors: FieldErrors): void {
  const parts = name.split('/')
  if (parts.length <= 2) for (const part of parts) validateLabel(part, path, errors)
  if (parts.length <= 2 && names.has(name)) return
  const rule = 'must be the name of a request in the claim or the name of a request and a subrequest separated by'
  errors.invalid(path, name, `${rule} '/'`)
}
