import type {
  HTTPIngressPath,
  Ingress,
  IngressBackend,
} from '../../../../../api/schema/generated/types/networking-v1.ts'
import { attempt, ValidationError } from '../model/checks.ts'
import { anyHost, nameOf } from '../model/hosts.ts'
import {
  byPrecedence,
  entryOf,
  everyPath,
  type Ports,
  respondWith,
  type Site,
  siteOf,
  type Target,
} from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import type { ClusterSettings } from '../nginx/config-map.ts'
import type { PlannedIngressRoute } from '../traefik/ingress-route.ts'
import { routerPath, routerPatterns } from '../traefik/router-annotations.ts'
import { traefikProtocol, withHostHeader } from '../traefik/services.ts'
import { addAliases } from './aliases.ts'
import { hasAccessRules, type IngressAnnotations, mayHaveAccessRules, readIngressAnnotations } from './annotations.ts'
import { HostRules } from './host-rules.ts'
import { addCertificates, ownHost, patternOf, ruleHosts, starOf, tlsHosts } from './hosts.ts'
import { ingressDemand } from './ingress-demand.ts'
import { addIngressRoutes } from './ingress-routes.ts'
import { hostKey, pathMatch, patternHosts } from './paths.ts'
import { routePolicy } from './route-policy.ts'

export const ingressPorts = { plain: 80, tls: 443 }

/** Plans Ingresses on ports 80 and 443 of the nodes' addresses, alongside the Gateways there. */
export class IngressPlanner {
  readonly #sources: Sources
  readonly #settings: ClusterSettings
  readonly #patternHosts: Set<string>
  /** By `namespace host`, the oldest demand for client certificates. */
  readonly #verified = new Map<string, IngressAnnotations['clientCertificate']>()
  readonly #admitted: { ingress: Ingress; wishes: IngressAnnotations }[] = []
  #hasIngresses = false
  readonly #hosts = new Map<string, HostRules>()
  /** `namespace host` of all `tls` entries. */
  readonly #secured = new Set<string>()
  /** By `namespace host`, why all of that host is closed. */
  readonly #closedHosts = new Map<string, string>()

  constructor(sources: Sources, settings: ClusterSettings, all: readonly Ingress[]) {
    this.#sources = sources
    this.#settings = settings
    this.#patternHosts = patternHosts(all)
  }

  /** Takes an Ingress into the plan if its namespace's budget allows. The oldest has to come first. */
  admit(ingress: Ingress): void {
    this.#hasIngresses = true
    this.#sources.orTell(ingress, () => {
      const wishes = readIngressAnnotations(ingress, this.#sources, this.#settings)
      const patterns = (ingress.spec?.rules ?? [])
        .flatMap(({ host, http }) => (this.#patternHosts.has(hostKey(ingress, host)) && http?.paths) || [])
        .flatMap(({ path }) => (path && path !== '/' ? path : []))
      const refusal = attempt(() =>
        this.#sources.budget.charge(
          ingress,
          ingressDemand(ingress, wishes, [...patterns, ...routerPatterns(ingress, wishes.router, this.#sources)]),
        ),
      )
      if (refusal instanceof ValidationError) {
        // Its requests would go to the host's other Ingresses, without its access rules.
        if (hasAccessRules(wishes))
          this.#closeHosts(ingress, `the ${nameOf(ingress)} restricts access there and cannot be served`)
        throw refusal
      }
      if (this.#hasBadPattern(ingress, patterns)) {
        if (hasAccessRules(wishes))
          this.#closeHosts(ingress, `the ${nameOf(ingress)} restricts access there and has an invalid path`)
        wishes.isClosed = true
      }
      if (wishes.closesHosts) {
        const annotation = `${wishes.closesHosts} of the ${nameOf(ingress)}`
        this.#closeHosts(ingress, `the annotation ${annotation} is meant for the whole host and is not enforced`)
      }
      for (const host of wishes.clientCertificate?.check ? ruleHosts(ingress) : [])
        entryOf(this.#verified, hostKey(ingress, host), () => wishes.clientCertificate)
      this.#admitted.push({ ingress, wishes })
      for (const host of tlsHosts(ingress)) this.#secured.add(`${ingress.metadata!.namespace} ${host}`)
    })
  }

  /** For an Ingress that must not be read. */
  refuse(ingress: Ingress): void {
    this.#hasIngresses = true
    if (mayHaveAccessRules(ingress))
      this.#closeHosts(ingress, `the ${nameOf(ingress)} may restrict access there and cannot be served`)
  }

  addTo(ports: Ports, routes: PlannedIngressRoute[]): void {
    if (!this.#hasIngresses && routes.length === 0) return
    const [plain, secure] = [siteOf(ports, ingressPorts.plain, false), siteOf(ports, ingressPorts.tls, true)]
    // Canaries come last, because each needs its main Ingress, whichever is older.
    const all = this.#admitted.toSorted((one, other) => Number(!!one.wishes.canary) - Number(!!other.wishes.canary))
    for (const { ingress, wishes } of all) {
      if (!wishes.passesTls) addCertificates(ingress, secure, this.#sources)
      for (const { host, http } of ingress.spec?.rules?.length ? ingress.spec.rules : [{}]) {
        this.#sources.orTell(ingress, () => {
          const name = host ? ownHost(host, ingress, this.#sources) : anyHost
          if (name === anyHost || ingress.spec?.defaultBackend)
            for (const site of [plain, secure]) site.catchAllAuthors.add(ingress)
          if (wishes.passesTls) this.#passThrough(ingress, wishes, name, http?.paths[0]?.backend, secure)
          this.#addHost(ingress, wishes, name, http?.paths ?? [])
        })
      }
    }
    // Unmatched requests for a host do not go to another Ingress's default backend, which may be another tenant's.
    for (const [host, gathered] of this.#hosts) {
      const { fallback, author } = gathered
      for (const site of [plain, secure]) {
        const { hosts, authors } = site
        const own = gathered.at(site === plain ? 'http' : 'https')
        const ofGateway = hosts.get(host)
        const rules = ofGateway ? [...ofGateway.rules, ...own].sort(byPrecedence) : own
        const entry = { rules, fallback: fallback ?? ofGateway?.fallback ?? [] }
        hosts.set(patternOf(host), entry)
        const by = host === anyHost ? ofGateway && authors.get(ofGateway) : author
        if (by) authors.set(entry, by)
      }
    }
    addIngressRoutes({ http: plain, https: secure }, routes, this.#sources)
    for (const { ingress, wishes } of all)
      addAliases(ingress, wishes, [plain, secure], this.#sources, this.#settings.policy.tlsRedirectStatus)
  }

  #closeHosts(ingress: Ingress, why: string): void {
    for (const { host } of ingress.spec?.rules ?? []) this.#closedHosts.set(hostKey(ingress, host), why)
  }

  /** Its other paths are closed and not left out, or their requests would go to another Ingress without its access rules. */
  #hasBadPattern(ingress: Ingress, patterns: string[]): boolean {
    const refusal = attempt(() => {
      for (const path of patterns) this.#sources.pattern(path, 'begin')
    })
    if (!refusal) return false
    this.#sources.tell(
      ingress,
      new ValidationError(`${refusal.message}: the Ingress is not served until that is corrected`),
    )
    return true
  }

  #passThrough(
    ingress: Ingress,
    wishes: IngressAnnotations,
    host: string,
    first: IngressBackend | undefined,
    site: Site,
  ): void {
    const backend = first ?? ingress.spec?.defaultBackend
    if (host === anyHost || !backend)
      throw new ValidationError('TLS passthrough routes by host name: give each rule a host and a backend')
    const stream = entryOf(site.streams, patternOf(host), () => ({
      targets: [this.#target(ingress, wishes, host, backend)],
      certificates: [],
    }))
    entryOf(site.authors, stream, () => ingress)
  }

  #addHost(ingress: Ingress, wishes: IngressAnnotations, host: string, paths: HTTPIngressPath[]): void {
    const gathered = entryOf(this.#hosts, host, () => new HostRules(host))
    const isPattern = this.#patternHosts.has(hostKey(ingress, host))
    for (const given of paths) {
      this.#sources.orTell(ingress, () => {
        const path = attempt(() =>
          wishes.router.matching && !isPattern
            ? routerPath(given, wishes.router, this.#sources)
            : pathMatch(given, isPattern, this.#sources),
        )
        if (path instanceof ValidationError) {
          // Only the first bad pattern is reported.
          if (wishes.isClosed) return
          throw path
        }
        const written = given.path || '/'
        gathered.add(ingress, wishes, path, this.#target(ingress, wishes, host, given.backend, path, written), written)
      })
    }
    if (wishes.canary) return
    const backend = ingress.spec?.defaultBackend
    if (backend) {
      const targets = [this.#target(ingress, wishes, host, backend)]
      const fallback = [{ path: everyPath, values: [], targets, owner: ingress }]
      gathered.fallback ??= fallback
      gathered.fallbackOf ??= ingress
      // The default backend also gets requests that match no host.
      entryOf(this.#hosts, anyHost, () => new HostRules(anyHost)).fallback ??= fallback
    }
    if (wishes.appRoot && wishes.appRoot !== '/') {
      const treatment = { redirect: { status: 302, location: wishes.appRoot } }
      gathered.add(ingress, wishes, { ...everyPath, kind: 'exact' }, { ...respondWith(500), treatment }, '/')
    }
  }

  #target(
    ingress: Ingress,
    wishes: IngressAnnotations,
    host: string,
    { service }: IngressBackend,
    path = everyPath,
    written = '/',
  ): Target {
    if (wishes.isClosed) return respondWith(503)
    const { namespace } = ingress.metadata!
    const closedBy = this.#closedHosts.get(`${namespace} ${host}`)
    if (closedBy) {
      const message = `every request for ${host} is refused with 503, because ${closedBy}`
      this.#sources.tell(ingress, { reason: 'Closed', message })
      return respondWith(503)
    }
    const upstream = this.#sources.orTell(ingress, () => {
      if (!service) throw new ValidationError('"resource" backends are not supported: name a Service', 'InvalidKind')
      return this.#sources.upstream(ingress, `${namespace}/${service.name}`, service.port?.name || service.port?.number)
    })
    const hasTls = [host, starOf(host)].some((name) => this.#secured.has(`${namespace} ${name}`))
    const own = wishes.clientCertificate
    const clientCertificate = own?.check ? own : (this.#verified.get(hostKey(ingress, host)) ?? own)
    const usesStandby = wishes.standby !== undefined && (!upstream || this.#sources.upstreams.isEmpty(upstream))
    const treatment = routePolicy(wishes, this.#settings, {
      ingress,
      service,
      path,
      written,
      hasTls,
      clientCertificate,
      usesStandby,
    })
    if (usesStandby) return { weight: 1, to: wishes.standby!, treatment }
    if (!upstream) return { weight: 1, to: 503, treatment }
    const protocol = wishes.protocol ?? (wishes.guessesTls ? traefikProtocol(upstream) : upstream.protocol)
    return withHostHeader({ weight: 1, to: { ...upstream, protocol, tls: wishes.backendTls }, treatment })
  }
}
