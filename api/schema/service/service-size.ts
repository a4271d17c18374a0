import type { Service } from '../generated/types/core-v1.ts'

/** Every node has rules for each port at each address. */
export const maxPortsTimesAddresses = 10_000
export const maxSourceRanges = 2_000

/** The two sizes that follow from a Service alone, without building anything. */
export function serviceSize({ spec, metadata }: Service): { portsTimesAddresses: number; sourceRanges: number } {
  const annotated = metadata?.annotations?.['service.beta.kubernetes.io/load-balancer-source-ranges']
  return {
    portsTimesAddresses: (spec?.ports?.length ?? 0) * (1 + (spec?.externalIPs?.length ?? 0)),
    sourceRanges: spec?.loadBalancerSourceRanges?.length || (annotated?.split(',').length ?? 0),
  }
}

/** Which limit the Service exceeds. With `before`, only a size that grows counts, so that a stored Service can be updated. */
export function serviceSizeError(service: Service, before: Service = {}): string | undefined {
  const [now, was] = [serviceSize(service), serviceSize(before)]
  if (now.portsTimesAddresses > Math.max(maxPortsTimesAddresses, was.portsTimesAddresses)) {
    const { ports = [], externalIPs = [] } = service.spec ?? {}
    return `${ports.length} ports at ${1 + externalIPs.length} addresses (cluster IP and externalIPs) are ${now.portsTimesAddresses} combinations, and the limit is ${maxPortsTimesAddresses}: use fewer ports or externalIPs`
  }
  if (now.sourceRanges > Math.max(maxSourceRanges, was.sourceRanges))
    return `it has ${now.sourceRanges} load balancer source ranges, and the limit is ${maxSourceRanges}: use fewer, larger ranges`
  return undefined
}
