import type { Service } from '../../../api/schema/generated/types/core-v1.ts'
import { contains, formatCidr, parseAddress, parseCidr } from '../address/address.ts'

/** What charts for clouds say in place of the field. */
const rangesAnnotation = 'service.beta.kubernetes.io/load-balancer-source-ranges'
const nobody = '0.0.0.0/32'

/** The networks of the clients that a load balancer is for; none: everybody. */
export function sourceRangesOf({ spec, metadata }: Service): string[] {
  const inField = spec?.loadBalancerSourceRanges
  const given = inField?.length ? inField : (metadata?.annotations?.[rangesAnnotation]?.split(',') ?? [])
  return given
    .map((text) => text.trim())
    .filter(Boolean)
    .map((text) => {
      try {
        return formatCidr(parseCidr(text))
      } catch {
        // Earlier releases stored it unchecked.
        return nobody
      }
    })
}

/** Tells whether a client, as its socket names it, is of such ranges. */
export function sourceTest(networks: readonly string[] = []): (client: string | undefined) => boolean {
  const ranges = networks.map(parseCidr)
  return (client = '') => {
    const address = parseAddress(client)
    return ranges.length === 0 || (address !== undefined && ranges.some((range) => contains(range, address)))
  }
}
