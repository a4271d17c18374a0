/** Who owns an (address, protocol, port). Pure: the leader's controller and every node's rules get the same answer. */
import { siteOf } from '../../../api/object/site.ts'
import type { Service } from '../../../api/schema/generated/types/core-v1.ts'
import { ClaimStamps, claimNames } from '../../../api/schema/service/port-claims.ts'
import { maxPortsTimesAddresses, serviceSizeError } from '../../../api/schema/service/service-size.ts'
import {
  type Claim,
  everyAddressOf,
  hasPortClaims,
  hostPortAddress,
  hostPortOwner,
  mayUseNodeAddresses,
  nodePortsOf,
  type PortAddress,
  placeKey,
  reaches,
  servable,
  serviceOwner,
  statusAddresses,
  waitsForNodes,
} from './claims.ts'
import { isAddress } from './node-report.ts'
import { type Host, type ReservationSources, Reservations } from './reservations.ts'
import { ServicePlaces } from './service-places.ts'

export interface OwnershipSources extends ReservationSources {
  services: readonly Service[]
  /** For the controller, which has just decided it: whether a LoadBalancer is at the nodes. Default: as its status says. */
  isAtNodes?(service: Service): boolean | undefined
}

/** Outside ports times addresses, the nodes' among them, of all Services of a namespace. The oldest Services come first. */
const maxPlacesPerNamespace = 2 * maxPortsTimesAddresses

/** The scopes under which claims on many addresses are indexed. */
const [everyNode, offeredAddresses] = ['every node', 'offered addresses']

/**
 * Of the claims on a place that nothing reserved stands against, the first in this order wins: an address that a load balancer
 * assigned, a granted port, the oldest claim.
 */
export class PortOwners {
  readonly reservations: Reservations
  readonly places: ServicePlaces
  /** By `scope protocol port`. The scope is an address, or one of those above. */
  readonly #claims = new Map<string, Claim[]>()
  /** By `protocol port`: the only owner that wants it anywhere, or null when there are several. */
  readonly #soleOwners = new Map<string, string | null>()
  readonly #assigned = new Map<string, Service[]>()
  readonly #atNodes = new Set<Service>()
  readonly #sizeFaults = new Map<Service, string>()
  readonly #placeCounts = new Map<string, number>()
  /** By owner. */
  readonly #sites = new Map<string, string | undefined>()
  readonly #owners = new Map<string, Claim | undefined>()

  constructor(sources: OwnershipSources) {
    this.reservations = new Reservations(sources)
    this.places = new ServicePlaces(sources, this.reservations)
    const age = ({ metadata }: Service) => `${metadata?.creationTimestamp} ${metadata?.name}`
    for (const service of sources.services.filter(hasPortClaims).sort((a, b) => (age(a) < age(b) ? -1 : 1)))
      this.#addService(service, sources.isAtNodes?.(service))
    for (const host of this.reservations.hosts) this.#addHostPorts(host, sources.own?.name)
  }

  /** The claim that has the place; undefined when nobody wants it or nobody may have it. */
  ownerOf(place: PortAddress, site?: string): Claim | undefined {
    const key = `${placeKey(place)} ${site ?? ''}`
    if (this.#owners.has(key)) return this.#owners.get(key)
    const rank = (claim: Claim) =>
      claim.kind === 'assigned' ? 0 : this.reservations.isPortGranted(claim, place) ? 1 : 2
    const claims = this.#claimsOn(place).filter((claim) => this.places.competes(claim, place.address, site))
    const owner = claims
      .sort((a, b) => rank(a) - rank(b) || a.sinceMs - b.sinceMs || (a.owner < b.owner ? -1 : 1))
      .find((claim) => this.#obstacle(claim, place) === undefined)
    if (claims.length > 1) this.#owners.set(key, owner)
    return owner
  }

  /** Whether some claim has this port at an address of the node. */
  isTakenOn(nodeName: string, port: Omit<PortAddress, 'address'>): boolean {
    const host = this.reservations.hosts.find(({ name }) => name === nodeName)
    const addresses = [everyAddressOf(nodeName), ...(host?.addresses ?? [])]
    return addresses.some((address) => this.ownerOf({ ...port, address }, siteOf(host?.node)) !== undefined)
  }

  /** Why `owner` does not have a place that it claims, and what to do; undefined when it has it. */
  refusal(owner: string, place: PortAddress): string | undefined {
    const isAlone = this.#soleOwners.get(`${place.protocol} ${place.port}`) === owner
    if (isAlone && this.places.isOfNode(place.address) && !this.reservations.mayBeReserved(place.port)) return undefined
    const holder = this.ownerOf(place, isAddress(place.address) ? this.#sites.get(owner) : undefined)
    if (holder?.owner === owner) return undefined
    const claim = this.#claimsOn(place).find((one) => one.owner === owner)
    // Charts of ingress controllers offer the same pods by hostPorts and by a LoadBalancer.
    const isShared = claim && holder?.namespace === claim.namespace && [claim.kind, holder.kind].includes('hostPort')
    if (isShared) return this.#obstacle(claim, place)
    const where = isAddress(place.address) ? place.address : `the node ${place.address.slice(1)}`
    const taken =
      holder && `${place.protocol} port ${place.port} of ${where} belongs to ${holder.owner}: choose another port`
    return (claim && this.#obstacle(claim, place)) ?? taken
  }

  /** The first reason for which a port of the Service is not served somewhere. */
  firstRefusal(service: Service): string | undefined {
    const owner = serviceOwner(service)
    const fault = this.sizeFault(service)
    if (fault || !hasPortClaims(service) || this.places.isElsewhere(service)) return fault
    for (const place of this.#placesOf(service)) {
      const refusal = this.refusal(owner, place)
      if (refusal) return refusal
    }
    return undefined
  }

  /** Why a Service is too large to claim anything. */
  sizeFault(service: Service): string | undefined {
    return this.#sizeFaults.get(service)
  }

  isAtNodes(service: Service): boolean {
    return this.#atNodes.has(service)
  }

  /** Whether it is a LoadBalancer at the nodes' addresses that has not asked for one of them. */
  isAtAllNodes(service: Service): boolean {
    return this.#atNodes.has(service) && this.places.askedAddress(service) === undefined
  }

  /** Whether any Service or pod wants the port, at any address. */
  isClaimed(protocol: string, port: number): boolean {
    return this.#soleOwners.has(`${protocol} ${port}`)
  }

  get hasClaims(): boolean {
    return this.#soleOwners.size > 0
  }

  /** Whether a LoadBalancer that has a port at a node's offered address may also answer at another address of the node. */
  mayAlsoServe(service: Service, offered: PortAddress, address: string): boolean {
    const claim = this.ownerOf(offered)
    const place = { ...offered, address }
    if (claim?.kind !== 'nodes' || claim.owner !== serviceOwner(service)) return false
    return this.ownerOf(place) === undefined && this.#obstacle(claim, place) === undefined
  }

  *#placesOf(service: Service): Generator<PortAddress> {
    const { ports = [], externalIPs = [] } = service.spec!
    const balanced = this.#atNodes.has(service) ? this.places.nodeAddressesOf(service) : statusAddresses(service)
    for (const address of servable(service, [...balanced, ...externalIPs]))
      for (const { protocol = 'TCP', port } of ports) yield { address, protocol, port }
    for (const { protocol, port } of nodePortsOf(service)) {
      if (this.#soleOwners.get(`${protocol} ${port}`) && !this.reservations.mayBeReserved(port)) continue
      for (const { name, addresses } of this.reservations.hosts)
        for (const address of [everyAddressOf(name), ...addresses]) yield { address, protocol, port }
    }
  }

  #addService(service: Service, decided: boolean | undefined): void {
    const { type, ports = [], externalIPs = [] } = service.spec!
    const stamps = new ClaimStamps(service)
    const of = { owner: serviceOwner(service), namespace: service.metadata!.namespace!, service }
    const site = this.places.siteOf(service)
    this.#sites.set(of.owner, site)
    const isHere = !this.places.isElsewhere(service)
    const addPorts = (address: string, kind: Claim['kind'], name: string) => {
      for (const { protocol = 'TCP', port } of isHere ? ports : [])
        this.#add(
          { address, protocol, port },
          { ...of, site, kind, ...stamps.of(name, claimNames.port(protocol, port)) },
        )
    }
    const inStatus = statusAddresses(service).filter(isAddress)
    const isAtNodes =
      type === 'LoadBalancer' &&
      mayUseNodeAddresses(service) &&
      (decided ?? (waitsForNodes(service) || inStatus.some((address) => this.places.isOfNode(address, site))))
    const balancer = claimNames.loadBalancer(service)
    const asked = this.places.askedAddress(service)
    const isEverywhere = site === undefined && !asked
    const wanted = isEverywhere ? this.places.offered : new Set(asked ? [asked] : this.places.nodeAddressesOf(service))
    const addresses = 1 + externalIPs.length + (isAtNodes ? wanted.size : inStatus.length)
    if (!this.#fits(service, ports.length * addresses)) return
    if (isAtNodes) {
      this.#atNodes.add(service)
      for (const scope of isEverywhere ? [offeredAddresses] : wanted) addPorts(scope, 'nodes', balancer)
    }
    for (const address of inStatus) {
      if (isAtNodes && wanted.has(address)) continue
      if (this.places.isOfNode(address, site)) addPorts(address, 'nodes', balancer)
      else if (decided !== true && isHere) {
        addPorts(address, 'assigned', balancer)
        this.#assigned.set(address, [...(this.#assigned.get(address) ?? []), service])
      }
    }
    for (const address of new Set(externalIPs))
      for (const one of servable(service, [address])) addPorts(one, 'externalIP', address)
    for (const { protocol, port, kind, name } of nodePortsOf(service))
      this.#add({ address: everyNode, protocol, port }, { ...of, kind, ...stamps.of(name) })
  }

  #fits(service: Service, places: number): boolean {
    const namespace = service.metadata!.namespace!
    const total = (this.#placeCounts.get(namespace) ?? 0) + places
    const full = `with it, the Services of its namespace have ${total} combinations of port and outside address, and the limit is ${maxPlacesPerNamespace}: use fewer ports or addresses`
    const fault = serviceSizeError(service) ?? (total > maxPlacesPerNamespace ? full : undefined)
    if (fault) this.#sizeFaults.set(service, fault)
    else this.#placeCounts.set(namespace, total)
    return fault === undefined
  }

  #addHostPorts(host: Host, ownName: string | undefined): void {
    for (const hostPort of host.report.hostPorts) {
      const { namespace, sinceMs } = hostPort
      const place = hostPortAddress(hostPort, host.name)
      const hosts = this.reservations.hostsAt(place.address)
      // Another node's hostPort counts only at an address that is that node's and not also this one's.
      if (host.name !== ownName && (!hosts.includes(host) || hosts.some(({ name }) => name === ownName))) continue
      this.#add(place, {
        owner: hostPortOwner(namespace),
        namespace,
        site: siteOf(host.node),
        kind: 'hostPort',
        sinceMs,
        author: 'unknown',
      })
    }
  }

  #add(place: PortAddress, claim: Claim): void {
    const known = this.#claims.get(placeKey(place))
    if (known) known.push(claim)
    else this.#claims.set(placeKey(place), [claim])
    const port = `${place.protocol} ${place.port}`
    const sole = this.#soleOwners.get(port)
    this.#soleOwners.set(port, sole === undefined || sole === claim.owner ? claim.owner : null)
  }

  #claimsOn(place: PortAddress): Claim[] {
    const hosts = this.reservations.hostsAt(place.address)
    const scopes = new Set([place.address, ...hosts.map(({ name }) => everyAddressOf(name))])
    if (hosts.length > 0 || !isAddress(place.address)) scopes.add(everyNode)
    if (this.places.offered.has(place.address)) scopes.add(offeredAddresses)
    const claims = [...scopes].flatMap((address) => this.#claims.get(placeKey({ ...place, address })) ?? [])
    return claims.filter((claim) => reaches(claim, place))
  }

  #obstacle(claim: Claim, place: PortAddress): string | undefined {
    const holders = this.#assigned.get(place.address) ?? []
    const isOwn = holders.some(({ metadata }) => metadata?.namespace === claim.namespace)
    return this.reservations.obstacle(claim, place, isOwn || !holders[0] ? undefined : serviceOwner(holders[0]))
  }
}
