import { keyOf } from '../../../../../api/client/reflector.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { parseAddress } from '../../../../network/address/address.ts'
import { ValidationError } from '../model/checks.ts'
import type { Gateway, Route } from '../model/gateway-kinds.ts'
import type { HostOwners } from '../model/host-owners.ts'
import { anyHost, nameOf, widerHosts } from '../model/hosts.ts'
import { byPrecedence, entryOf, type Ports, type Rule, type Site, siteOf } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { type PlannedGateway, type PlannedListener, usesTls } from './listeners.ts'

/** The addresses that an IPAddressPool has assigned to a Service. */
export const poolAddresses = (service: Service | undefined): string[] =>
  (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? [])

/** Puts listeners, with the routes that are attached to them, on their ports. */
export function addGateways(
  ports: Ports,
  gateways: readonly PlannedGateway[],
  sources: Sources,
  owners: HostOwners,
): void {
  const sites = new Map<Site, Map<string, { gateway: Gateway; listener: PlannedListener }>>()
  for (const { gateway, listeners, isShared, service } of gateways) {
    for (const listener of listeners.filter(({ isServed }) => isServed)) {
      const { spec, host } = listener
      const putOn = (site: Site) => entryOf(sites, site, () => new Map()).set(host, { gateway, listener })
      if (isShared) {
        const message = owners.refusal(host, gateway)
        if (!message) putOn(siteOf(ports, spec.port, usesTls(spec)))
        else if (service) sources.tell(gateway, { reason: 'HostConflict', message })
        else Object.assign(listener, { isServed: false, refusal: new ValidationError(message, 'HostConflict') })
      }
      // A Gateway keeps its own address when it also gets the nodes' addresses.
      if (isShared && !service) continue
      const own = siteOf(ports, spec.port, usesTls(spec), keyOf(gateway))
      own.addresses = [
        ...poolAddresses(service),
        ...(service?.spec?.clusterIPs ?? [service?.spec?.clusterIP ?? '']),
      ].filter(parseAddress)
      putOn(own)
    }
  }
  for (const [site, listeners] of sites) {
    // A Gateway's own address serves only that Gateway, so no host can be taken from anybody there.
    const ownersHere = site.addresses ? undefined : owners
    for (const { gateway, listener } of listeners.values()) {
      // A request goes to the listener whose host matches best, among those that may serve the host.
      const takes = (wider: string, host: string) => {
        const other = listeners.get(wider)
        return other && (other.listener === listener || !ownersHere?.excludes(host, wider, other.gateway))
      }
      const isOwn = (host: string) => widerHosts(host).find((wider) => takes(wider, host)) === listener.host
      addListener(site, gateway, listener, routesByHost(listener, sources, ownersHere), isOwn, sources, ownersHere)
    }
  }
}

/** The rules for one host pattern, in the order of precedence, each with its route. */
type HostRules = { route: Route; rule: Rule }[]

function routesByHost(
  { host, attached }: PlannedListener,
  sources: Sources,
  owners?: HostOwners,
): Map<string, HostRules> {
  const byHost = new Map<string, HostRules>([[host, []]])
  const firsts = new Map<string, Route>()
  for (const [route, { hosts, rules }] of attached) {
    for (const host of hosts) {
      const refusal = owners?.refusal(host, route)
      if (refusal) sources.tell(route, { reason: 'HostConflict', message: refusal })
      for (const rule of refusal ? [] : rules) {
        const first = entryOf(firsts, JSON.stringify([host, rule.path, rule.values]), () => route)
        if (first === route) entryOf(byHost, host, () => []).push({ route, rule })
        else {
          const message = `the older ${nameOf(first)} has the same match for ${host === anyHost ? 'any host' : host} and gets those requests: remove one of the two`
          sources.tell(route, { reason: 'PathConflict', message })
        }
      }
    }
  }
  for (const rules of byHost.values()) rules.sort((one, other) => byPrecedence(one.rule, other.rule))
  return byHost
}

function addListener(
  site: Site,
  gateway: Gateway,
  listener: PlannedListener,
  byHost: Map<string, HostRules>,
  isOwn: (host: string) => boolean,
  sources: Sources,
  owners?: HostOwners,
): void {
  const { certificates, spec } = listener
  const fallbacks = new Map<string, Rule[]>()
  // One route stands for its namespace, so that the work does not grow with hosts times routes.
  const tenantsOf = new Map(
    [...byHost].map(([host, rules]) => [host, new Map(rules.map(({ route }) => [route.metadata!.namespace, route]))]),
  )
  for (const [host, rules] of byHost) {
    if (!isOwn(host)) continue
    const author = rules[0]?.route ?? gateway
    if (spec.protocol === 'TLS') {
      const stream = { targets: rules[0]?.rule.targets ?? [], certificates }
      site.streams.set(host, stream)
      site.authors.set(stream, author)
      continue
    }
    // Routes for wider hosts get the requests that match no rule of this host, unless they came later from another tenant.
    const wider = widerHosts(host)
      .slice(1)
      .filter((name) => byHost.has(name))
      .map((name) => ({
        name,
        excluded: [...tenantsOf.get(name)!].flatMap(([key, route]) => (owners?.excludes(host, name, route) ? key : [])),
      }))
    const fallback = entryOf(fallbacks, JSON.stringify(wider), () => {
      // Each wildcard with hosts below it makes another copy of the wider rules.
      const inheritedRules = wider.reduce((sum, { name }) => sum + byHost.get(name)!.length, 0)
      const payer = (wider[0] && byHost.get(wider[0].name)![0]?.route) ?? author
      const inherited = sources.orTell(payer, () => {
        sources.budget.charge(payer, { inheritedRules })
        return wider.flatMap(({ name, excluded }) =>
          byHost.get(name)!.flatMap(({ route, rule }) => (excluded.includes(route.metadata!.namespace) ? [] : rule)),
        )
      })
      return inherited ?? []
    })
    const entry = { rules: rules.map(({ rule }) => rule), fallback }
    site.hosts.set(host, entry)
    site.authors.set(entry, author)
    const fitting = certificates.filter(({ names }) =>
      widerHosts(host)
        .slice(0, 2)
        .some((name) => names.includes(name)),
    )
    const shown = fitting.length > 0 && host !== listener.host ? fitting : certificates
    if (shown.length === 0) continue
    site.certificates.set(host, shown)
    site.authors.set(shown, gateway)
  }
}
