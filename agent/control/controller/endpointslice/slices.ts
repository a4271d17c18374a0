import { isEqualJson } from '../../../../api/object/json-value.ts'
import { services } from '../../../../api/schema/generated/resources.ts'
import type { Pod, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../../../api/schema/generated/types/discovery-v1.ts'
import { hintsOf } from '../../../../api/schema/service/topology-hints.ts'
import { canonicalJson, isEquivalent } from '../../object/equal.ts'
import {
  byCreation,
  controllerReference,
  isControlledBy,
  isDeleting,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../object/meta.ts'
import { isReady } from '../../object/pod.ts'
import { addressesOf, hostnameOf, isHeadless, isReachable, type ServedPort, servedPorts } from './service-pods.ts'
import { managedByLabel, type SlicePlan, serviceNameLabel } from './slice-plan.ts'

/** The managed-by label value of these slices. */
export const sliceManager = 'endpointslice-controller.k8s.io'
const headlessLabel = 'service.kubernetes.io/headless'

/** Source: the controller manager's --max-endpoints-per-slice. */
const maxEndpoints = 100

type AddressType = 'IPv4' | 'IPv6'

/** Endpoints that are served at the same ports. */
interface Group {
  addressType: AddressType
  ports: ServedPort[]
  endpoints: Map<string, Endpoint>
}

/**
 * Fits a service's slices to its pods with few writes: slices that change anyway are filled first.
 * Source: k8s.io/endpointslice/reconciler.go.
 *
 * @param pods those that the service selects
 * @param existing slices of the service that this controller manages
 */
export function planSlices(
  service: Service,
  pods: readonly Pod[],
  existing: readonly EndpointSlice[],
  zoneOf: (nodeName: string) => string | undefined,
): SlicePlan {
  const types = addressTypesOf(service)
  const isOurs = (slice: EndpointSlice) =>
    types.includes(slice.addressType as AddressType) && isControlledBy(slice, service)
  const plan: SlicePlan = { create: [], update: [], remove: existing.filter((slice) => !isOurs(slice)) }
  const own = existing.filter(isOurs).sort(byCreation)
  for (const type of types) {
    const groups = groupPods(service, pods, type, zoneOf)
    const slices = own.filter(({ addressType }) => addressType === type)
    const { create, update, remove } = planFamily(service, type, groups, slices)
    plan.create.push(...create)
    plan.update.push(...update)
    plan.remove.push(...remove)
  }
  return plan
}

/** Of one address family. */
function planFamily(
  service: Service,
  addressType: AddressType,
  groups: ReadonlyMap<string, Group>,
  slices: readonly EndpointSlice[],
): SlicePlan {
  const plan: SlicePlan = { create: [], update: [], remove: [] }
  const unclaimed = new Set(slices)
  for (const [key, group] of groups) {
    const own = [...unclaimed].filter((slice) => groupKey(portsOf(slice)) === key)
    for (const slice of own) unclaimed.delete(slice)
    fit(service, group, own, plan)
  }
  plan.remove.push(...unclaimed)
  // There is always at least one slice, so that one sees that the service was looked at.
  if (slices.length === plan.remove.length && plan.create.length === 0) {
    const [left] = plan.remove
    if (plan.remove.length === 1 && isPlaceholder(service, left!)) plan.remove = []
    else plan.create.push(newSlice(service, { addressType, ports: [], endpoints: new Map() }, []))
  }
  reuse(plan)
  return plan
}

function isPlaceholder(service: Service, { metadata, endpoints = [], ports = [] }: EndpointSlice): boolean {
  return endpoints.length === 0 && ports.length === 0 && isEqualJson(metadata?.labels, labelsOf(service))
}

/** One write instead of two: what would go becomes what would come. Source: reconciler.go, finalize. */
function reuse(plan: SlicePlan): void {
  while (plan.create.length > 0 && plan.remove.length > 0) {
    const [made, left] = [plan.create.pop()!, plan.remove.shift()!]
    const { name, uid, resourceVersion } = left.metadata ?? {}
    plan.update.push({ ...made, metadata: { ...made.metadata, name, uid, resourceVersion } })
  }
}

function groupPods(
  service: Service,
  pods: readonly Pod[],
  addressType: AddressType,
  zoneOf: (nodeName: string) => string | undefined,
): Map<string, Group> {
  const groups = new Map<string, Group>()
  for (const pod of pods) {
    if (!isReachable(pod)) continue
    const address = addressesOf(pod).find((ip) => ip.includes(':') === (addressType === 'IPv6'))
    if (address === undefined) continue
    const ports = servedPorts(service, pod)
    const key = groupKey(ports)
    const group = groups.get(key) ?? { addressType, ports, endpoints: new Map() }
    groups.set(key, group)
    const endpoint = endpointOf(service, pod, address, zoneOf)
    group.endpoints.set(endpointKey(endpoint), endpoint)
  }
  return groups
}

function addressTypesOf(service: Service): AddressType[] {
  const families = service.spec?.ipFamilies ?? []
  if (families.length > 0) return families as AddressType[]
  return [service.spec?.clusterIP?.includes(':') ? 'IPv6' : 'IPv4']
}

/** Source: k8s.io/endpointslice/utils.go, podToEndpoint. */
function endpointOf(
  service: Service,
  pod: Pod,
  address: string,
  zoneOf: (nodeName: string) => string | undefined,
): Endpoint {
  const serving = isReady(pod)
  const terminating = isDeleting(pod)
  const nodeName = pod.spec?.nodeName
  const ready = (service.spec?.publishNotReadyAddresses ?? false) || (serving && !terminating)
  const zone = nodeName === undefined ? undefined : zoneOf(nodeName)
  return {
    addresses: [address],
    conditions: { ready, serving, terminating },
    hostname: hostnameOf(pod, service),
    nodeName,
    zone,
    hints: ready ? hintsOf(service, nodeName, zone) : undefined,
    targetRef: { kind: 'Pod', namespace: namespaceOf(pod), name: nameOf(pod), uid: uidOf(pod) },
  }
}

function endpointKey({ addresses, targetRef }: Endpoint): string {
  return `${addresses[0]} ${targetRef?.uid}`
}

function portsOf(slice: EndpointSlice): ServedPort[] {
  return (slice.ports ?? []).map(({ name = '', protocol = 'TCP', port = 0, appProtocol }) => ({
    name,
    protocol,
    port,
    appProtocol,
  }))
}

function groupKey(ports: readonly ServedPort[]): string {
  return ports
    .map((port) => canonicalJson(port))
    .sort()
    .join()
}

function fit(service: Service, group: Group, own: readonly EndpointSlice[], plan: SlicePlan): void {
  const missing = new Map(group.endpoints)
  const kept = own.map((slice) => {
    const endpoints: Endpoint[] = []
    for (const endpoint of slice.endpoints ?? []) {
      const wanted = missing.get(endpointKey(endpoint))
      if (!wanted) continue
      missing.delete(endpointKey(endpoint))
      endpoints.push(wanted)
    }
    const isChanged = !isEquivalent(endpoints, slice.endpoints ?? []) || !hasMetadata(service, slice)
    return { slice, endpoints, isChanged }
  })
  const rest = [...missing.values()]
  for (const entry of kept) {
    if (entry.isChanged) entry.endpoints.push(...rest.splice(0, maxEndpoints - entry.endpoints.length))
  }
  if (rest.length > 0) {
    const roomy = kept.filter(({ endpoints }) => endpoints.length + rest.length <= maxEndpoints)
    const fullest = roomy.sort((a, b) => b.endpoints.length - a.endpoints.length)[0]
    if (fullest) {
      fullest.endpoints.push(...rest.splice(0))
      fullest.isChanged = true
    }
  }
  while (rest.length > 0) plan.create.push(newSlice(service, group, rest.splice(0, maxEndpoints)))
  for (const { slice, endpoints, isChanged } of kept) {
    if (endpoints.length === 0) plan.remove.push(slice)
    else if (isChanged) plan.update.push({ ...slice, ...sliceMetadata(service, slice), endpoints })
  }
}

function newSlice(service: Service, { addressType, ports }: Group, endpoints: Endpoint[]): EndpointSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      generateName: `${nameOf(service)}-`,
      namespace: namespaceOf(service),
      labels: labelsOf(service),
      ownerReferences: [controllerReference(services, service)],
    },
    addressType,
    endpoints,
    ports: ports.map((port) => ({ ...port })),
  }
}

function labelsOf(service: Service): Record<string, string> {
  const labels = { ...service.metadata?.labels }
  delete labels[headlessLabel]
  labels[serviceNameLabel] = nameOf(service)
  labels[managedByLabel] = sliceManager
  if (isHeadless(service)) labels[headlessLabel] = ''
  return labels
}

function hasMetadata(service: Service, slice: EndpointSlice): boolean {
  return isEqualJson(slice.metadata?.labels, labelsOf(service))
}

function sliceMetadata(service: Service, slice: EndpointSlice): Pick<EndpointSlice, 'metadata'> {
  return { metadata: { ...slice.metadata, labels: labelsOf(service) } }
}
