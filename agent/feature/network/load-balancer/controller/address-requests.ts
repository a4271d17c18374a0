/** What a Service's spec and annotations ask of the allocation. Pure. */
import { isEqualJson } from '../../../../../api/object/json-value.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { namespaceOf } from '../../../../control/object/meta.ts'
import { formatAddress, parseAddress } from '../../../../network/address/address.ts'
import { annotationOf } from './kinds.ts'

export function whyNotShared(one: Service, other: Service): string | undefined {
  const key = annotationOf(one, 'allow-shared-ip')
  if (key === '' || key !== annotationOf(other, 'allow-shared-ip'))
    return ': request another address, or give both the same annotation metallb.io/allow-shared-ip'
  const portsOf = ({ spec }: Service) =>
    new Set(spec?.ports?.map(({ protocol = 'TCP', port }) => `${protocol} port ${port}`))
  const [common] = portsOf(one).intersection(portsOf(other))
  if (common !== undefined) return ` with ${common}: choose another port or address`
  const podsOf = (service: Service) =>
    service.spec?.externalTrafficPolicy === 'Local' ? [namespaceOf(service), service.spec.selector ?? {}] : []
  if (isEqualJson(podsOf(one), podsOf(other))) return undefined
  return ': to share it, both need externalTrafficPolicy Cluster, or Local with the same selector'
}

/** The addresses that a Service requests, or what is wrong with the request. */
export function askedAddresses(service: Service): string[] | string {
  const annotated = annotationOf(service, 'loadBalancerIPs')
  const inSpec = service.spec?.loadBalancerIP ?? ''
  if (annotated && inSpec && annotated !== inSpec)
    return 'spec.loadBalancerIP and metallb.io/loadBalancerIPs name different addresses: keep one of them'
  const text = annotated || inSpec
  const addresses = text === '' ? [] : text.split(',').map((part) => parseAddress(part.trim()))
  if (
    addresses.every((address) => address !== undefined) &&
    new Set(addresses.map(({ length }) => length)).size === addresses.length
  )
    return addresses.map(formatAddress)
  return `${JSON.stringify(text.slice(0, 100))} cannot be assigned: request one address, or an IPv4 and an IPv6 address separated by a comma`
}
