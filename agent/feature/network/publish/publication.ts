/** From annotations to what is published, and at which nodes. Pure, and the same on every node. */

import { keyOf } from '../../../../api/client/reflector.ts'
import type { Service, ServicePort } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import { ClaimStamps, claimNames } from '../../../../api/schema/service/port-claims.ts'
import { isHostName, plainName } from '../../../network/address/host-name.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { everyAddressOf, hasPortClaims, serviceOwner } from '../../../network/ownership/claims.ts'
import type { Listener } from '../../../network/ownership/node-report.ts'
import type { PortOwners } from '../../../network/ownership/port-owners.ts'
import type { HostOwners } from '../ingress/index.ts'
import { isPort, maxRoutes, type Route, routeText, wordsOf } from './allow-list.ts'
import {
  entranceAnnotation,
  isOfPublishing,
  nodesAnnotation,
  notReached,
  type PublishStatus,
  publishAnnotation,
} from './annotations.ts'
import type { OfferResponse } from './tunnel-connection.ts'

export type Published = { kind: 'Service'; object: Service } | { kind: 'Ingress'; object: Ingress }

interface Wanted {
  route: Route
  /** For a published port: the Service port that it forwards to. */
  to?: ServicePort
}

export type Publication = Published & {
  routes: Wanted[]
  /** The nodes that offer it, sorted. */
  nodes: string[]
  faults: string[]
}

/** The most names and ports of one object. */
const maxWords = 100

const hostsOf = ({ spec }: Ingress): string[] => [...new Set(spec?.rules?.flatMap(({ host }) => host || []))]

/** Keys of the services whose pods answer. */
export function servicesOf({ kind, object }: Published): string[] {
  if (kind === 'Service') return [keyOf(object)]
  const backends = object.spec?.rules?.flatMap(({ http }) => http?.paths.map(({ backend }) => backend) ?? []) ?? []
  return [object.spec?.defaultBackend, ...backends].flatMap((backend) =>
    backend?.service ? `${object.metadata!.namespace}/${backend.service.name}` : [],
  )
}

/** An older Service or pod that already uses this port on a member that runs a tunnel server. */
function olderHolder(
  port: number,
  service: Service,
  sinceMs: number,
  owners: PortOwners | undefined,
): string | undefined {
  for (const { name, node, addresses } of owners?.reservations.hosts ?? []) {
    if (node.metadata?.annotations?.[entranceAnnotation] === undefined) continue
    for (const address of [everyAddressOf(name), ...addresses]) {
      const claim = owners!.ownerOf({ address, protocol: 'TCP', port })
      if (claim && claim.owner !== serviceOwner(service) && claim.sinceMs <= sinceMs) return claim.owner
    }
  }
  return undefined
}

/** By port, who has it. The oldest claim wins, so an old Service that is edited to publish a port comes last. */
function portHolders(sorted: readonly Published[], owners: PortOwners | undefined): Map<Route, string> {
  const claims = sorted.flatMap((one) => {
    if (one.kind !== 'Service') return []
    const stamps = new ClaimStamps(one.object)
    const ports = requestedRoutes(one).flatMap((wanted) =>
      typeof wanted !== 'string' && isPort(wanted.route) ? wanted.route : [],
    )
    return ports.map((port) => ({ port, service: one.object, sinceMs: stamps.of(claimNames.published(port)).sinceMs }))
  })
  const holders = new Map<Route, string>()
  for (const { port, service, sinceMs } of claims.sort((a, b) => a.sinceMs - b.sinceMs))
    if (!holders.has(port))
      holders.set(port, olderHolder(port, service, sinceMs, owners) ?? `the service ${keyOf(service)}`)
  return holders
}

/** A port belongs to the oldest claim on it. A name can be published only by its owner. A name without one would expose the rules that have no host. */
export function readPublications(
  all: readonly Published[],
  access: Pick<NetworkAccess, 'slices'> & Partial<Pick<NetworkAccess, 'portOwners'>>,
  hostOwners: HostOwners,
): Publication[] {
  const age = ({ object }: Published) => `${object.metadata?.creationTimestamp} ${keyOf(object)}`
  const sorted = all.toSorted((one, other) => (age(one) < age(other) ? -1 : 1))
  const owners = portHolders(sorted, access.portOwners?.())
  const claim = (route: Route, { object }: Published): string | undefined => {
    if (typeof route === 'string') return hostOwners.publishRefusal(route, object)
    const owner = `the service ${keyOf(object)}`
    return owners.get(route) === owner
      ? undefined
      : `${routeText(route)} belongs to ${owners.get(route)}: choose another`
  }
  let count = 0
  return sorted
    .filter(({ object }) => isOfPublishing(object))
    .map((one) => {
      const publication: Publication = { ...one, routes: [], nodes: nodesOf(one, access), faults: [] }
      for (const wanted of requestedRoutes(one)) {
        const fault = typeof wanted === 'string' ? wanted : claim(wanted.route, one)
        if (fault) publication.faults.push(fault)
        else if (++count > maxRoutes)
          publication.faults.push(`a cluster can publish at most ${maxRoutes} names and ports`)
        else publication.routes.push(wanted as Wanted)
      }
      return publication
    })
}

/**
 * The tunnel server's sockets at ports that the publishing Service also has as a LoadBalancer, external IP or NodePort.
 * `open` must be the ports that the server really has, or an annotation could claim another program's socket.
 */
export function sharedListeners(
  publications: readonly Publication[],
  open: readonly number[],
  before: readonly Listener[],
): Listener[] {
  // A socket stays open for a moment after its publication has ended.
  const published = new Set(publications.flatMap(({ routes }) => routes.map(({ route }) => route)))
  const closing = before.filter(({ port }) => open.includes(port) && !published.has(port))
  const shared = publications.flatMap(({ kind, object, routes }) => {
    if (kind !== 'Service' || !hasPortClaims(object)) return []
    const own = new Set(object.spec?.ports?.flatMap(({ port, nodePort }) => [port, nodePort]))
    return routes.flatMap(({ route: port }) =>
      isPort(port) && open.includes(port) && own.has(port)
        ? { protocol: 'TCP', port, namespace: object.metadata!.namespace }
        : [],
    )
  })
  return [...shared, ...closing]
}

/** The routes that the object's annotation requests, with an error message in place of each invalid one. */
export function requestedRoutes({ kind, object }: Published): (Wanted | string)[] {
  const text = (object.metadata?.annotations?.[publishAnnotation] ?? 'false').trim().toLowerCase()
  if (text === 'false') return []
  const ports =
    kind === 'Service' ? (object.spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP') : []
  const everything = kind === 'Service' ? ports.map(({ port }) => `${port}:${port}`) : hostsOf(object)
  const words = text === 'true' ? everything : wordsOf(text)
  if (words.length === 0) return [`it has no host or TCP port to publish: name one in ${publishAnnotation}`]
  if (words.length > maxWords) return [`one object can publish at most ${maxWords} names and ports`]
  return words.map(plainName).map((word) => {
    const quoted = JSON.stringify(word.slice(0, 100))
    if (isHostName(word) && word.includes('.')) return { route: word }
    const [, outer, inner] = /^(\d+)(?::(.+))?$/.exec(word) ?? []
    const route = Number(outer)
    if (kind === 'Ingress' || !isPort(route))
      return `${quoted} cannot be published: give full host names such as shop.example.com, or for a Service ports such as 2222:22`
    const to = ports.find(
      ({ name, port }) => [name, `${port}`].includes(inner ?? outer) || (!inner && ports.length === 1),
    )
    return to ? { route, to } : `${quoted} matches no TCP port of the Service: write PUBLIC:PORT`
  })
}

/** The nodes that serve the object. A terminating pod counts while it is still serving. */
function nodesOf(one: Published, access: Pick<NetworkAccess, 'slices'>): string[] {
  const named = wordsOf(one.object.metadata?.annotations?.[nodesAnnotation])
  const endpoints = servicesOf(one)
    .flatMap((key) => access.slices(key))
    .flatMap((slice) => slice.endpoints ?? [])
  const serving = endpoints.filter(({ conditions }) => conditions?.ready !== false || conditions.serving)
  return [...new Set(named.length > 0 ? named : serving.flatMap(({ nodeName }) => nodeName ?? []))].sort()
}

/** `answers` is keyed by each tunnel server's display name. Undefined while a relevant server has not responded. */
export function statusOf(
  routes: readonly Route[],
  answers: ReadonlyMap<string, OfferResponse | undefined>,
): PublishStatus | undefined {
  if (answers.size === 0)
    return notReached('there is no reverse tunnel server: start a public node, or the rendezvous, with --allow-publish')
  const reached: string[] = []
  for (const route of routes) {
    const said = [...answers].map(([at, answer]) => ({
      at,
      fault: answer?.refusal ?? answer?.routes.find(([one]) => one === route)?.[1],
    }))
    const places = said.filter(({ fault }) => fault === '').map(({ at }) => at)
    if (places.length > 0) reached.push(`${routeText(route)} at ${places.join(' and ')}`)
    else if (said.some(({ fault }) => fault === undefined)) return undefined
    else
      return notReached(
        `${routeText(route)} is not reachable ${said.map(({ at, fault }) => `at ${at}: ${fault}`).join('; nor ')}`,
      )
  }
  return { isReached: true, detail: reached.join(', ') }
}
