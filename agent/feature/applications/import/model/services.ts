/** Keeps the addresses and node ports of Services wherever Skein can. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ServiceSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { addressOf, contains, familyOf, formatCidr, parseCidr } from '../../../../network/address/address.ts'
import { at, type Item } from './item.ts'

export const rangeType = 'servicecidrs.networking.k8s.io'

const specOf = (service: ApiObject) => service.spec as ServiceSpec
const addressesOf = (service: ApiObject) => (specOf(service).clusterIPs ?? []).filter((address) => address !== 'None')
const holds = (range: string, address: string) => contains(parseCidr(range), addressOf(address))

export const rangesOf = (objects: readonly ApiObject[]): string[] =>
  objects.flatMap(({ spec }) => spec!.cidrs as string[])

/** The addresses and node ports that these Services hold. */
export function allocationsOf(services: readonly ApiObject[]): Set<unknown> {
  const portsOf = ({ ports = [], healthCheckNodePort }: ServiceSpec) => [
    healthCheckNodePort,
    ...ports.map(({ nodePort }) => nodePort),
  ]
  return new Set(services.flatMap((service) => [...addressesOf(service), ...portsOf(specOf(service))]))
}

/** Removes from the Service what it cannot keep, and returns a sentence for each change. */
export function fitService(
  service: ApiObject,
  taken: ReadonlySet<unknown>,
  ranges: readonly string[] | undefined,
): string[] {
  const spec = specOf(service)
  const changes: string[] = []
  const families: string[] | undefined = ranges?.map((range) => familyOf(parseCidr(range).address))
  const absent = families && spec.ipFamilies?.find((family) => !families.includes(family))
  if (absent && spec.ipFamilyPolicy === 'RequireDualStack' && spec.clusterIP === 'None' && !spec.selector) return []
  if (absent) {
    changes.push(`loses its ${absent} address, because this cluster has no ${absent} range`)
    spec.clusterIPs = spec.clusterIPs?.filter(
      (address) => address === 'None' || familyOf(addressOf(address)) !== absent,
    )
    Object.assign(spec, { clusterIP: spec.clusterIPs?.[0], ipFamilies: undefined, ipFamilyPolicy: undefined })
  }
  const used = addressesOf(service).find((address) => taken.has(address))
  if (used) {
    changes.push(`gets a new address, because another Service has ${used}`)
    Object.assign(spec, { clusterIP: undefined, clusterIPs: undefined })
  }
  const fitPort = (port: number | undefined) => {
    if (!port || (port >= 30000 && port <= 32767 && !taken.has(port))) return port
    changes.push(`gets a new node port, because ${port} is ${taken.has(port) ? 'in use' : 'outside 30000-32767'}`)
    return undefined
  }
  for (const port of spec.ports ?? []) port.nodePort = fitPort(port.nodePort)
  spec.healthCheckNodePort = fitPort(spec.healthCheckNodePort)
  return changes
}

/** The ServiceCIDRs that Skein needs so that these Services can keep their addresses. */
export function missingRanges(
  services: readonly ApiObject[],
  present: readonly string[],
  ofSource: readonly string[],
): Item[] {
  const outside = services.flatMap(addressesOf).filter((address) => !present.some((range) => holds(range, address)))
  const ranges = [
    ...Map.groupBy(outside, (address) => ofSource.find((range) => holds(range, address)) ?? address.includes(':')),
  ].map(([range, addresses]) => (typeof range === 'string' ? range : coveringRange(addresses)))
  return ranges.map((range) => ({
    type: rangeType,
    object: {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'ServiceCIDR',
      metadata: { name: `imported-${range.replaceAll(/\W+/g, '-')}` },
      spec: { cidrs: [range] },
    },
  }))
}

/** For a source that does not publish its range. The first and last address of a range cannot be allocated. */
function coveringRange(addresses: readonly string[]): string {
  const numbers = addresses.map((address) => BigInt(`0x${Buffer.from(addressOf(address)).toString('hex')}`))
  const bits = addressOf(addresses[0]!).length * 8
  const covers = (shift: bigint) =>
    numbers.every((one) => [one - 1n, one + 1n].every((next) => next >> shift === numbers[0]! >> shift))
  let hostBits = 8
  while (hostBits < bits && !covers(BigInt(hostBits))) hostBits++
  return formatCidr(parseCidr(`${addresses[0]}/${bits - hostBits}`))
}

/** The addresses that MetalLB gave a Service, and the annotation that requests them, unless the Service does so already. */
export function poolAddressesOf(service: ApiObject): { addresses: string; annotation?: string } | undefined {
  const { annotations = {} } = service.metadata
  const prefixOf = (name: string) =>
    ['metallb.io', 'metallb.universe.tf'].find((prefix) => annotations[`${prefix}/${name}`])
  const prefix = prefixOf('ip-allocated-from-pool')
  const addresses = at<{ ip?: string }[]>(service, 'status.loadBalancer.ingress')?.flatMap(({ ip }) => ip ?? [])
  if (!prefix || !addresses?.length) return undefined
  // A request for two families would fail in a cluster that has only one.
  const canRequest = addresses.length === 1 && !prefixOf('loadBalancerIPs') && !specOf(service).loadBalancerIP
  return { addresses: addresses.join(), annotation: canRequest ? `${prefix}/loadBalancerIPs` : undefined }
}
