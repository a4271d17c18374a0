import type { Service } from '../generated/types/core-v1.ts'
import type { Endpoint } from '../generated/types/discovery-v1.ts'

/**
 * Whose clients an endpoint is for, as the service's `trafficDistribution` asks for it.
 * Source: k8s.io/endpointslice/trafficdist.
 */
export function hintsOf(service: Service, nodeName: string | undefined, zone: string | undefined): Endpoint['hints'] {
  const wish = service.spec?.trafficDistribution
  const isClose = wish === 'PreferClose' || wish === 'PreferSameZone' || wish === 'PreferSameNode'
  const forZones = isClose && zone !== undefined ? [{ name: zone }] : undefined
  const forNodes = wish === 'PreferSameNode' && nodeName !== undefined ? [{ name: nodeName }] : undefined
  return forZones || forNodes ? { forZones, forNodes } : undefined
}
