import { allowsNamespace, parentKey } from '../model/attachment.ts'
import { attempt, checkedHost, ValidationError } from '../model/checks.ts'
import type { ParentReference, Route } from '../model/gateway-kinds.ts'
import { anyHost, commonHost, nameOf } from '../model/hosts.ts'
import type { Sources } from '../model/sources.ts'
import type { PlannedGateway } from './listeners.ts'
import { RouteRules } from './rules.ts'

/** A route that refers to one of Skein's Gateways. */
export interface PlannedRoute {
  route: Route
  parents: { reference: ParentReference; refusal?: ValidationError }[]
  /** The first reference that cannot be resolved. */
  unresolved?: ValidationError
}

/** Adds the route to `attached` of the listeners that accept it. Gives nothing if it names none of these Gateways. */
export function attachRoute(
  route: Route,
  gateways: ReadonlyMap<string, PlannedGateway>,
  sources: Sources,
): PlannedRoute[] {
  const rules = new RouteRules(route, sources)
  const parents = (route.spec.parentRefs ?? []).flatMap((reference) => {
    const parent = gateways.get(parentKey(route, reference) ?? '')
    if (!parent) return []
    const refusal = attempt((): undefined => {
      const found = listenersFor(route, reference, parent, sources)
      const tlsHosts = found.reduce((sum, { listener, hosts }) => sum + hosts.length * listener.certificates.length, 0)
      rules.reserve(found.length, found.flatMap(({ hosts }) => hosts).length, tlsHosts)
      for (const { listener, hosts } of found) listener.attached.set(route, { hosts, rules: rules.at(listener.spec) })
    })
    return { reference, refusal }
  })
  if (parents.length === 0) return []
  // Its references are checked even if no listener accepts it.
  if (parents.every(({ refusal }) => refusal && refusal.reason !== 'OverBudget')) {
    attempt(() => {
      rules.reserve(1, 1, 0)
      rules.at({ protocol: 'HTTP', port: 80 })
    })
  }
  return [{ route, parents, unresolved: rules.unresolved }]
}

/** For a route whose rules must not be read. */
export function refusedRoute(
  route: Route,
  gateways: ReadonlyMap<string, PlannedGateway>,
  refusal: ValidationError,
): PlannedRoute[] {
  const ours = (route.spec.parentRefs ?? []).filter((reference) => gateways.has(parentKey(route, reference) ?? ''))
  return ours.length > 0 ? [{ route, parents: ours.map((reference) => ({ reference, refusal })) }] : []
}

function listenersFor(
  route: Route,
  { sectionName, port }: ParentReference,
  { gateway, listeners }: PlannedGateway,
  { objects, budget }: Sources,
) {
  const refuse = (end: string, reason: string) =>
    new ValidationError(`no listener of the ${nameOf(gateway)} ${end}`, reason)
  const named = listeners.filter(
    ({ spec }) => (sectionName ?? spec.name) === spec.name && (port ?? spec.port) === spec.port,
  )
  if (named.length === 0) throw refuse('has this sectionName and port: correct parentRefs', 'NoMatchingParent')
  const open = named.filter(
    ({ spec, kinds }) =>
      kinds.includes(route.kind!) && allowsNamespace(gateway, spec, route.metadata!.namespace!, objects),
  )
  if (open.length === 0) {
    throw refuse(
      `accepts ${route.kind}s from ${route.metadata!.namespace}: check its protocol and allowedRoutes`,
      'NotAllowedByListeners',
    )
  }
  const wanted = route.spec.hostnames?.length ? route.spec.hostnames.map(checkedHost) : [anyHost]
  budget.charge(route, { hostComparisons: open.length * wanted.length })
  const found = open
    .map((listener) => ({
      listener,
      hosts: [...new Set(wanted.flatMap((host) => commonHost(host, listener.host) ?? []))],
    }))
    .filter(({ hosts }) => hosts.length > 0)
  if (found.length === 0)
    throw refuse('matches any of these hostnames: change them, or add a listener', 'NoMatchingListenerHostname')
  return found
}
