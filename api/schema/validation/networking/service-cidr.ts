/** Addresses of services as objects. Upstream: pkg/apis/networking/validation/validation.go. */
import type { IPAddress, ServiceCIDR } from '../../generated/types/networking-v1.ts'
import { canonicalRange, familyOfRange } from '../rule/address.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain, pathSegment } from '../rule/format.ts'

export function validateIpAddress({ spec }: IPAddress, errors: FieldErrors): void {
  const path = 'spec.parentRef'
  const parent = spec?.parentRef
  if (!parent) {
    errors.required(path)
    return
  }
  if (parent.group) errors.invalidAll(`${path}.group`, parent.group, dnsSubdomain(parent.group))
  for (const name of ['resource', 'name', 'namespace'] as const) {
    const value = parent[name]
    if (value) errors.invalidAll(`${path}.${name}`, value, pathSegment(value))
    else if (name !== 'namespace') errors.required(`${path}.${name}`)
  }
}

export function validateServiceCidr({ spec }: ServiceCIDR, errors: FieldErrors): void {
  const ranges = spec?.cidrs ?? []
  const path = 'spec.cidrs'
  if (ranges.length === 0) errors.required(path, 'at least one CIDR required')
  if (ranges.length > 2) {
    errors.invalid(path, spec, 'may only hold up to 2 values')
    return
  }
  for (const [i, range] of ranges.entries()) errors.invalidAll(`${path}[${i}]`, range, canonicalRange(range))
  const [first, second] = ranges.map(familyOfRange)
  if (first === undefined || first !== second) return
  const example = 'i.e 192.168.0.0/24 and 2001:db8::/64'
  errors.invalid(path, ranges, `may specify no more than one IP for each IP family, ${example}`)
}

/** A second IP family may be added. Existing CIDRs are immutable. */
export function validateServiceCidrUpdate(object: ServiceCIDR, current: ServiceCIDR, errors: FieldErrors): void {
  const [now = [], before = []] = [object.spec?.cidrs, current.spec?.cidrs]
  if (before.length !== now.length && (before.length !== 1 || now.length !== 2)) {
    errors.invalid('spec.cidrs', now, 'field is immutable')
    return
  }
  if (now.length > before.length) validateServiceCidr(object, errors)
  for (const [i, range] of before.entries()) {
    if (now[i] !== range) errors.invalid(`spec.cidrs[${i}]`, now[i], 'field is immutable')
  }
}
