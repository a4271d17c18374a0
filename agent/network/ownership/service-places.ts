/** In which site, and at which of the nodes' addresses, a Service can be reached. Pure. */
import { siteOf } from '../../../api/object/site.ts'
import type { Service } from '../../../api/schema/generated/types/core-v1.ts'
import { type Claim, servable } from './claims.ts'
import type { Host, ReservationSources, Reservations } from './reservations.ts'
import { serviceSiteOf } from './service-site.ts'

const excludedLabel = 'node.kubernetes.io/exclude-from-external-load-balancers'

const isOffering = ({ node: { metadata } }: Host): boolean =>
  !metadata?.deletionTimestamp && metadata?.labels?.[excludedLabel] === undefined

export class ServicePlaces {
  /** The addresses that the nodes offer to Services without a site. */
  readonly offered: ReadonlySet<string>
  readonly #sources: ReservationSources
  readonly #reservations: Reservations
  readonly #ownSite: string | undefined

  constructor(sources: ReservationSources, reservations: Reservations) {
    this.#sources = sources
    this.#reservations = reservations
    const { hosts } = reservations
    this.#ownSite = siteOf(hosts.find(({ name }) => name === sources.own?.name)?.node)
    this.offered = new Set(hosts.filter(isOffering).flatMap(({ report }) => report.addresses))
  }

  siteOf(service: Service): string | undefined {
    return serviceSiteOf(service, this.#sources.namespace)
  }

  /** On a node: whether the Service's outside addresses belong to another site. */
  isElsewhere(service: Service): boolean {
    const site = this.siteOf(service)
    return this.#sources.own !== undefined && site !== undefined && site !== this.#ownSite
  }

  /** Whether a claim on the address competes with the claims of a site, or with those that have no site. */
  competes(claim: Pick<Claim, 'site'>, address: string, site: string | undefined): boolean {
    if (claim.site === undefined || claim.site === (site ?? this.#ownSite)) return true
    return site === undefined && this.#reservations.hostsAt(address).some(({ node }) => siteOf(node) === claim.site)
  }

  isOfNode(address: string, site?: string): boolean {
    return this.#reservations.hostsAt(address, site).length > 0
  }

  /** The Service's `loadBalancerIP`, if a node has that address. Packets to any other could be anybody's. */
  askedAddress(service: Service): string | undefined {
    const [asked] = servable(service, [service.spec?.loadBalancerIP ?? ''])
    return asked && this.isOfNode(asked, this.siteOf(service)) ? asked : undefined
  }

  /** The addresses that a LoadBalancer without a pool asks for, on nodes that pass the test. */
  nodeAddressesOf(service: Service, isUsable: (host: Host) => boolean = () => true): string[] {
    const hosts = this.#reservations.hostsIn(this.siteOf(service)).filter(isOffering).filter(isUsable)
    const asked = this.askedAddress(service)
    if (asked) return hosts.some(({ addresses }) => addresses.includes(asked)) ? [asked] : []
    return servable(
      service,
      hosts.flatMap(({ report }) => report.addresses),
    ).sort()
  }
}
