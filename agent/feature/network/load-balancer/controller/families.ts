/** The families of a Service's pool addresses. An IPv4 Service can also have an IPv6 address, which a relay serves. Pure. */
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Family } from '../../../../network/address/address.ts'
import { serviceFamilies } from '../../../../network/address/service-families.ts'
import { hasAddress, type Pool } from './pool.ts'

const offers = ({ ranges }: Pool, family: Family): boolean => ranges.some((range) => range.family === family)

/** A running Service that gains a family keeps its address, even if its pool has no second one. */
export const requiresAll = ({ spec, status }: Service): boolean =>
  spec?.ipFamilyPolicy === 'RequireDualStack' && !status?.loadBalancer?.ingress?.some(({ ip }) => ip)

/** The families in which the pool gives the Service an address, the most important one first. */
export function familiesOf(service: Service, pool: Pool): Family[] {
  const offered = [...new Set<Family>([...serviceFamilies(service), 'IPv6'])].filter((family) => offers(pool, family))
  return service.spec?.ipFamilyPolicy === 'PreferDualStack' || serviceFamilies(service).length > 1
    ? offered
    : offered.slice(0, 1)
}

/**
 * Whether the Service may get addresses from the pool without asking for it. A RequireDualStack Service at the nodes'
 * addresses stays there rather than move to a pool of one family.
 */
export function fitsByDefault(service: Service, pool: Pool): boolean {
  const isCurrent = service.status?.loadBalancer?.ingress?.some(({ ip }) => ip && hasAddress(pool, ip))
  const needed = serviceFamilies(service).slice(
    0,
    service.spec?.ipFamilyPolicy === 'RequireDualStack' && !isCurrent ? 2 : 1,
  )
  return pool.ranges.length === 0 || needed.every((family) => offers(pool, family))
}

/** Why the requested addresses, or else the requested pool, cannot serve the Service. `offered` are their families. */
export function familyMismatch(
  service: Service,
  offered: readonly Family[],
  areAddresses: boolean,
): string | undefined {
  const own = serviceFamilies(service)
  if (offered.length === 0) return undefined
  if (!own.includes('IPv4') && (areAddresses ? offered.includes('IPv4') : !offered.includes('IPv6')))
    return 'the Service has only IPv6, and cannot use an IPv4 address: request an IPv6 address or pool'
  if (requiresAll(service) && !own.every((family) => offered.includes(family)))
    return 'RequireDualStack needs an IPv4 and an IPv6 address from one pool: request both, or use PreferDualStack'
  return undefined
}
