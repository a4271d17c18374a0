import type { Namespace, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint, EndpointPort, EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { type Address, formatAddress, parseAddress } from '../address/address.ts'
import { ServiceAliases } from './aliases.ts'
import { networkMembersOf, SharedNetworks } from './shared-networks.ts'
import type { NamedEndpoint, NameView, ServiceNames, ServicePortName } from './zone.ts'

/** Addresses times ports of a headless service. Beyond it, its addresses still resolve, and it has no SRV records. */
export const maxSrvRecords = 50_000

/** The names of all services, kept by service so that a change costs only its own. */
export class ServiceNameView implements NameView {
  readonly #services = new Map<string, ServiceNames>()
  /**
   * Names by address, then by service: an address may stand behind several. In the order in which they count: of services,
   * of endpoints of headless ones, which programs look for to know their own names, and of other endpoints.
   */
  readonly #pointers = [new Map<string, Map<string, string>>(), new Map(), new Map()] as const
  readonly #aliases = new ServiceAliases()
  readonly #namespaces = new Set<string>()
  readonly networks = new SharedNetworks()
  #revision = 0

  get revision(): number | undefined {
    return this.networks.isEmpty ? this.#revision : undefined
  }

  /** Sets a service and its EndpointSlices; without the service, forgets it. `key` is `namespace/name`. */
  set(key: string, service: Service | undefined, slices: EndpointSlice[]): void {
    this.#revision++
    this.#aliases.set(key, service)
    const before = this.#services.get(key)
    const names = service && serviceNames(service, slices, isHeadless(service) && !exceedsSrvLimit(service, slices))
    if (names === undefined) this.#services.delete(key)
    else this.#services.set(key, names)
    const [old, current] = [pointersOf(key, before), pointersOf(key, names)]
    for (const [rank, all] of this.#pointers.entries()) replacePointers(all, key, old[rank]!, current[rank]!)
  }

  addNamespace(name: string): void {
    this.#revision++
    this.#namespaces.add(name)
  }

  setNamespace(namespace: Namespace): void {
    this.addNamespace(namespace.metadata!.name!)
    this.networks.setMembers(namespace.metadata!.name!, networkMembersOf(namespace))
  }

  removeNamespace(name: string): void {
    this.#revision++
    this.#namespaces.delete(name)
    this.networks.setMembers(name, [])
  }

  service(namespace: string, name: string): ServiceNames | undefined {
    return this.#services.get(`${namespace}/${name}`)
  }

  aliasTarget(namespace: string, alias: string): string | undefined {
    return this.#aliases.serviceName(namespace, alias)
  }

  networkAddresses(namespace: string, name: string, client: string): Address[] {
    if (!this.networks.hasMembers(namespace)) return []
    const headless = (key: string) => {
      const names = this.#services.get(key)
      return names?.kind === 'headless' ? names : undefined
    }
    const isClient = (service: string): boolean => {
      const { selector, endpoints = [] } = headless(`${namespace}/${service}`) ?? {}
      const pod = this.networks.localPodAt(client)
      // Pods of another node ask here while their own node's DNS is down.
      if (!pod) return endpoints.some(({ address }) => formatAddress(address) === client)
      if (!selector || pod.namespace !== namespace) return false
      return Object.entries(selector).every(([key, value]) => pod.labels[key] === value)
    }
    return this.networks
      .find(namespace, name, isClient)
      .flatMap((key) => headless(key)?.endpoints.map(({ address }) => address) ?? [])
  }

  hasNamespace(namespace: string): boolean {
    return this.#namespaces.has(namespace)
  }

  namesOf(address: string): string[] {
    const names = this.#pointers.map((all) => all.get(address)).find((found) => found !== undefined)
    return [...(names?.values() ?? [])]
  }
}

type Pointer = [address: string, name: string]

/** Replaces what leads from addresses to one service. */
function replacePointers(
  all: Map<string, Map<string, string>>,
  key: string,
  before: Pointer[],
  after: Pointer[],
): void {
  for (const [address] of before) {
    const names = all.get(address)
    names?.delete(key)
    if (names?.size === 0) all.delete(address)
  }
  for (const [address, name] of after) {
    const known = all.get(address) ?? new Map<string, string>()
    all.set(address, known.set(key, name))
  }
}

/** Names that addresses lead back to, relative to the zone, by their rank. */
function pointersOf(key: string, names: ServiceNames | undefined): [Pointer[], Pointer[], Pointer[]] {
  if (names === undefined || names.kind === 'external-name') return [[], [], []]
  const [namespace, service] = key.split('/')
  const base = `${service}.${namespace}.svc`
  const endpoints = names.endpoints.map(
    ({ address, hostname }): Pointer => [formatAddress(address), `${hostname}.${base}`],
  )
  if (names.kind === 'headless') return [[], endpoints, []]
  return [names.addresses.map((address) => [formatAddress(address), base]), [], endpoints]
}

const isHeadless = (service: Service | undefined): boolean =>
  (service?.spec?.clusterIPs?.[0] ?? service?.spec?.clusterIP) === 'None'

export const exceedsSrvLimit = (service: Service | undefined, slices: EndpointSlice[]): boolean =>
  isHeadless(service) && srvCount(slices) > maxSrvRecords

function srvCount(slices: EndpointSlice[]): number {
  const addressesOf = ({ endpoints }: EndpointSlice) =>
    (endpoints ?? []).reduce((sum, one) => sum + one.addresses.length, 0)
  return slices.reduce((sum, slice) => sum + addressesOf(slice) * (slice.ports?.length ?? 0), 0)
}

/** The names of one service. Undefined for one that has no address yet. `withPorts`: its endpoints have SRV records. */
function serviceNames(service: Service, slices: EndpointSlice[], withPorts: boolean): ServiceNames | undefined {
  const spec = service.spec ?? {}
  if (spec.type === 'ExternalName') {
    const target = spec.externalName?.toLowerCase().replace(/\.$/, '')
    return target ? { kind: 'external-name', target } : undefined
  }
  const clusterIps = spec.clusterIPs?.length ? spec.clusterIPs : [spec.clusterIP ?? '']
  const endpoints = namedEndpoints(slices, withPorts)
  if (clusterIps[0] === 'None') return { kind: 'headless', endpoints, selector: spec.selector }
  const addresses = clusterIps.map(parseAddress).filter((address) => address !== undefined)
  const ports = (spec.ports ?? []).map((port) => portName(port.name, port.protocol, port.port))
  return addresses.length === 0 ? undefined : { kind: 'cluster-ip', addresses, ports, endpoints }
}

function namedEndpoints(slices: EndpointSlice[], withPorts: boolean): NamedEndpoint[] {
  const endpoints = new Map<string, NamedEndpoint>()
  for (const slice of slices) {
    if (slice.addressType === 'FQDN') continue
    const ports = withPorts ? (slice.ports ?? []).flatMap((port) => portNames(port)) : []
    for (const endpoint of slice.endpoints ?? []) addEndpoint(endpoints, endpoint, ports)
  }
  return [...endpoints.values()]
}

function addEndpoint(endpoints: Map<string, NamedEndpoint>, endpoint: Endpoint, ports: ServicePortName[]): void {
  if (endpoint.conditions?.ready === false) return
  for (const text of endpoint.addresses) {
    const address = parseAddress(text)
    if (address === undefined) continue
    const hostname = endpoint.hostname?.toLowerCase() || dashed(address)
    const known = endpoints.get(`${hostname} ${text}`)
    if (known) known.ports.push(...ports)
    else endpoints.set(`${hostname} ${text}`, { hostname, address, ports: [...ports] })
  }
}

const portNames = ({ name, protocol, port }: EndpointPort): ServicePortName[] =>
  port === undefined ? [] : [portName(name, protocol, port)]

const portName = (name: string | undefined, protocol: string | undefined, port: number): ServicePortName => ({
  name: name ?? '',
  protocol: protocol === 'UDP' ? 'udp' : protocol === 'SCTP' ? 'sctp' : 'tcp',
  port,
})

const dashed = (address: Address): string => formatAddress(address).replaceAll(/[.:]/g, '-')
