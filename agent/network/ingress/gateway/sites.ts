import { keyOf } from '../../../../api/client/reflector.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { parseAddress } from '../../address/address.ts'
import { anyHost, type HostOwners, nameOf, widerHosts } from '../plan/hosts.ts'
import { byPrecedence, entryOf, type Ports, type Rule, type Site, siteOf } from '../plan/model.ts'
import type { Sources } from '../plan/sources.ts'
import type { Route } from './kinds.ts'
import { type PlannedGateway, type PlannedListener, usesTls } from './listeners.ts'

/** What a pool has given to a Service. */
export const poolAddresses = (service: Service | undefined): string[] =>
  (service?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? [])

/** Puts listeners, with the routes that are attached to them, on their ports. */
export function addGateways(
  ports: Ports,
  gateways: readonly PlannedGateway[],
  sources: Sources,
  owners: HostOwners,
): void {
  const sites = new Map<Site, Map<string, PlannedListener>>()
  for (const { gateway, listeners, isShared, service } of gateways) {
    for (const listener of listeners.filter(({ isServed }) => isServed)) {
      const { spec, host } = listener
      const putOn = (site: Site) => entryOf(sites, site, () => new Map()).set(host, listener)
      if (isShared) {
        owners.claim(host, gateway)
        const message = owners.refusal(host, gateway)
        if (message) sources.tell(gateway, { reason: 'HostConflict', message })
        else putOn(siteOf(ports, spec.port, usesTls(spec)))
      }
      // An address that it has been given stays good when it moves to the nodes' too.
      if (isShared && !service) continue
      const own = siteOf(ports, spec.port, usesTls(spec), keyOf(gateway))
      own.addresses = [...poolAddresses(service), service?.spec?.clusterIP ?? ''].filter(parseAddress)
      putOn(own)
    }
  }
  for (const [site, listeners] of sites) {
    for (const listener of listeners.values()) {
      // A request is for the one listener whose host fits it best.
      const isOwn = (host: string) => widerHosts(host).find((wider) => listeners.has(wider)) === listener.host
      addListener(site, listener, rulesByHost(listener, sources, site.addresses ? undefined : owners), isOwn)
    }
  }
}

function rulesByHost({ host, attached }: PlannedListener, sources: Sources, owners?: HostOwners): Map<string, Rule[]> {
  const byHost = new Map<string, Rule[]>([[host, []]])
  const firsts = new Map<string, Route>()
  for (const [route, { hosts, rules }] of attached) {
    for (const host of hosts) {
      const refusal = owners?.refusal(host, route)
      if (refusal) sources.tell(route, { reason: 'HostConflict', message: refusal })
      for (const rule of refusal ? [] : rules) {
        const first = entryOf(firsts, JSON.stringify([host, rule.path, rule.values]), () => route)
        if (first === route) entryOf(byHost, host, () => []).push(rule)
        else {
          const message = `the older ${nameOf(first)} has the same match for ${host === anyHost ? 'any host' : host} and gets those requests: remove one of the two`
          sources.tell(route, { reason: 'PathConflict', message })
        }
      }
    }
  }
  for (const rules of byHost.values()) rules.sort(byPrecedence)
  return byHost
}

function addListener(
  site: Site,
  listener: PlannedListener,
  byHost: Map<string, Rule[]>,
  isOwn: (host: string) => boolean,
): void {
  const { certificates, spec } = listener
  const fallbacks = new Map<string, Rule[]>()
  for (const [host, rules] of byHost) {
    if (!isOwn(host)) continue
    if (spec.protocol === 'TLS') {
      site.streams.set(host, { targets: rules[0]?.targets ?? [], certificates })
      continue
    }
    const wider = widerHosts(host)
      .slice(1)
      .filter((name) => byHost.has(name))
    site.hosts.set(host, {
      rules,
      fallback: entryOf(fallbacks, wider.join(), () => wider.flatMap((name) => byHost.get(name)!)),
    })
    const fitting = certificates.filter(({ names }) =>
      widerHosts(host)
        .slice(0, 2)
        .some((name) => names.includes(name)),
    )
    const shown = fitting.length > 0 && host !== listener.host ? fitting : certificates
    if (shown.length > 0) site.certificates.set(host, shown)
  }
}
