/**
 * Skein's Service network is IPv4 only, so other families are rejected. Upstream: initIPFamilyFields in
 * pkg/registry/core/service/storage/alloc.go, as on a single-stack cluster.
 */
import { isEqualJson } from '../../object/json-value.ts'
import type { FieldCause } from '../../object/status.ts'
import type { ServiceSpec } from '../../schema/generated/types/core-v1.ts'
import { familyOf } from '../../schema/validation/rule/address.ts'
import { FieldErrors } from '../../schema/validation/rule/field-error.ts'
import { needsClusterIp } from './type.ts'

const family = 'IPv4'
const absent = 'not configured on this cluster'

/** Sets defaults for the IP families and their policy. Returns errors for what the cluster cannot provide. */
export function defaultIpFamilies(spec: ServiceSpec, before: ServiceSpec | undefined): FieldCause[] {
  if (!needsClusterIp(spec) || (before && isKept(spec, before))) return []
  const isFree = spec.clusterIP === 'None' && Object.keys(spec.selector ?? {}).length === 0
  spec.ipFamilyPolicy ??= before?.ipFamilyPolicy ?? (isFree ? 'RequireDualStack' : 'SingleStack')
  const isSingle = spec.ipFamilyPolicy === 'SingleStack'
  const errors = new FieldErrors()
  const { clusterIPs = [], ipFamilies = [] } = spec
  if (isSingle) refuseSecond(spec, errors)
  for (const [i, address] of clusterIPs.entries()) {
    if (familyOf(address) === 'IPv6' && i >= ipFamilies.length) {
      errors.invalid(`spec.clusterIPs[${i}]`, clusterIPs, `IPv6 is ${absent}`)
    }
  }
  if (errors.causes.length > 0) return errors.causes
  spec.ipFamilies = ipFamilies.length > 0 ? ipFamilies : [family]
  if (isFree) {
    // Whoever writes its endpoints may write some of either family.
    const [first] = spec.ipFamilies
    if (!isSingle && spec.ipFamilies.length === 1) spec.ipFamilies = [first!, first === family ? 'IPv6' : family]
    return []
  }
  if (spec.ipFamilyPolicy === 'RequireDualStack') {
    const detail = 'this cluster is not configured for dual-stack services'
    errors.invalid('spec.ipFamilyPolicy', spec.ipFamilyPolicy, detail)
  }
  for (const [i, name] of ipFamilies.entries()) {
    if (name !== family) errors.invalid(`spec.ipFamilies[${i}]`, name, absent)
  }
  return errors.causes
}

/**
 * Whether the families are unchanged. A Service that an older build accepted with an unsupported family can still be
 * edited.
 */
function isKept(spec: ServiceSpec, before: ServiceSpec): boolean {
  if (!needsClusterIp(before) || !before.ipFamilies?.length) return false
  const { ipFamilyPolicy = before.ipFamilyPolicy, ipFamilies = before.ipFamilies } = spec
  if (!isEqualJson(ipFamilies, before.ipFamilies) || !isEqualJson(spec.clusterIPs, before.clusterIPs)) return false
  if (ipFamilyPolicy !== before.ipFamilyPolicy) {
    // To ask for one family is to give up the second.
    if (ipFamilyPolicy === 'SingleStack') spec.ipFamilies = ipFamilies.slice(0, 1)
    return false
  }
  Object.assign(spec, { ipFamilyPolicy, ipFamilies })
  return true
}

function refuseSecond({ clusterIPs = [], ipFamilies = [] }: ServiceSpec, errors: FieldErrors): void {
  const text = "must be 'RequireDualStack' or 'PreferDualStack' when multiple"
  if (clusterIPs.length > 1) errors.invalid('spec.ipFamilyPolicy', 'SingleStack', `${text} cluster IPs are specified`)
  if (ipFamilies.length > 1) errors.invalid('spec.ipFamilyPolicy', 'SingleStack', `${text} IP families are specified`)
}
