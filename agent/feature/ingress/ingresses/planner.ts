import type { HTTPIngressPath, Ingress, IngressBackend } from '../../../../api/schema/generated/types/networking-v1.ts'
import { attempt, quoted, ValidationError } from '../model/checks.ts'
import { anyHost, nameOf } from '../model/hosts.ts'
import {
  byPrecedence,
  entryOf,
  everyPath,
  type PathMatch,
  type Ports,
  type Rule,
  respondWith,
  type Site,
  siteOf,
  stepsOf,
  type Target,
} from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import type { ClusterSettings } from '../nginx/config-map.ts'
import { addAliases } from './aliases.ts'
import { type IngressAnnotations, readIngressAnnotations } from './annotations.ts'
import { divide } from './canary.ts'
import { addCertificates, ownHost, patternOf, ruleHosts, starOf, tlsHosts } from './hosts.ts'
import { ingressDemand } from './ingress-demand.ts'
import { hostKey, pathMatch, patternHosts } from './paths.ts'
import { routePolicy } from './route-policy.ts'

export const ingressPorts = { plain: 80, tls: 443 }

/** The rules of all Ingresses for one host. */
interface Gathered {
  /** By path, with the Ingress that claimed it first. */
  paths: Map<string, { ingress: Ingress; rule: Rule; hasCanary?: boolean }>
  /** The rules for the header and cookie switches of canaries. */
  switches: Rule[]
  fallback?: Rule[]
  fallbackOf?: Ingress
}

const restrictsAccess = ({ isClosed, treatment, clientCertificate }: IngressAnnotations) =>
  isClosed ||
  Boolean(clientCertificate) ||
  stepsOf(treatment).some((step) => step.allowFrom ?? step.denyFrom ?? step.passwords ?? step.forwardAuth)

/** Plans Ingresses on ports 80 and 443 of the nodes' addresses, alongside the Gateways there. */
export class IngressPlanner {
  readonly #sources: Sources
  readonly #settings: ClusterSettings
  readonly #patternHosts: Set<string>
  /** By `namespace host`, the oldest demand for client certificates. */
  readonly #verified = new Map<string, IngressAnnotations['clientCertificate']>()
  readonly #admitted: { ingress: Ingress; wishes: IngressAnnotations }[] = []
  #hasIngresses = false
  readonly #hosts = new Map<string, Gathered>()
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
      const refusal = attempt(() => this.#sources.budget.charge(ingress, ingressDemand(ingress, wishes, patterns)))
      if (refusal instanceof ValidationError) {
        // Its requests would go to the host's other Ingresses, without its access rules.
        if (restrictsAccess(wishes))
          this.#closeHosts(ingress, `the ${nameOf(ingress)} restricts access there and is too large to be served`)
        throw refusal
      }
      if (this.#hasBadPattern(ingress, patterns)) wishes.isClosed = true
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

  addTo(ports: Ports): void {
    if (!this.#hasIngresses) return
    const [plain, secure] = [siteOf(ports, ingressPorts.plain, false), siteOf(ports, ingressPorts.tls, true)]
    // Canaries come last, because each needs its main Ingress, whichever is older.
    const all = this.#admitted.toSorted((one, other) => Number(!!one.wishes.canary) - Number(!!other.wishes.canary))
    for (const { ingress, wishes } of all) {
      if (!wishes.passesTls) addCertificates(ingress, secure, this.#sources)
      for (const { host, http } of ingress.spec?.rules?.length ? ingress.spec.rules : [{}]) {
        this.#sources.orTell(ingress, () => {
          const name = host ? ownHost(host, ingress, this.#sources) : anyHost
          if (wishes.passesTls) this.#passThrough(ingress, wishes, name, http?.paths[0]?.backend, secure)
          this.#addHost(ingress, wishes, name, http?.paths ?? [])
        })
      }
    }
    // Unmatched requests for a host do not go to another Ingress's default backend, which may be another tenant's.
    for (const [host, { paths, switches, fallback, fallbackOf }] of this.#hosts) {
      const own = [...switches, ...[...paths.values()].map(({ rule }) => rule)].sort(byPrecedence)
      const author = paths.values().next().value?.ingress ?? fallbackOf
      for (const { hosts, authors } of [plain, secure]) {
        const ofGateway = hosts.get(host)
        const rules = ofGateway ? [...ofGateway.rules, ...own].sort(byPrecedence) : own
        const entry = { rules, fallback: fallback ?? ofGateway?.fallback ?? [] }
        hosts.set(patternOf(host), entry)
        // Rules without a host are merged from all namespaces, so they have no one author.
        const by = host === anyHost ? ofGateway && authors.get(ofGateway) : author
        if (by) authors.set(entry, by)
      }
    }
    for (const { ingress, wishes } of all)
      addAliases(ingress, wishes, [plain, secure], this.#sources, this.#settings.policy.tlsRedirectStatus)
  }

  #closeHosts(ingress: Ingress, why: string): void {
    for (const host of ruleHosts(ingress)) this.#closedHosts.set(`${ingress.metadata!.namespace} ${host}`, why)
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
    const gathered = entryOf(this.#hosts, host, () => ({ paths: new Map(), switches: [] }))
    const add = (path: PathMatch, target: Target, written: string) => {
      const key = `${path.kind} ${path.value}`
      const first = gathered.paths.get(key)
      const place = `the path ${quoted(written)} of ${host === anyHost ? 'any host' : host}`
      if (wishes.canary) {
        if (!first || first.hasCanary || first.ingress.metadata!.namespace !== ingress.metadata!.namespace) {
          throw new ValidationError(
            `a canary needs an Ingress of its namespace that serves ${place} and has no canary yet`,
            'PathConflict',
          )
        }
        first.hasCanary = true
        gathered.switches.push(...divide(first.rule, target, wishes.canary))
      } else if (first) {
        throw new ValidationError(
          `${place} is served by ${nameOf(first.ingress)} already: remove one of the two`,
          'PathConflict',
        )
      } else gathered.paths.set(key, { ingress, rule: { path, values: [], targets: [target] } })
    }
    for (const given of paths) {
      this.#sources.orTell(ingress, () => {
        const path = attempt(() => pathMatch(given, this.#patternHosts.has(hostKey(ingress, host)), this.#sources))
        if (path instanceof ValidationError) {
          // Only the first bad pattern is reported.
          if (wishes.isClosed) return
          throw path
        }
        const written = given.path || '/'
        add(path, this.#target(ingress, wishes, host, given.backend, path, written), written)
      })
    }
    if (wishes.canary) return
    const backend = ingress.spec?.defaultBackend
    if (backend) {
      const fallback = [{ path: everyPath, values: [], targets: [this.#target(ingress, wishes, host, backend)] }]
      gathered.fallback ??= fallback
      gathered.fallbackOf ??= ingress
      // The default backend also gets requests that match no host.
      entryOf(this.#hosts, anyHost, () => ({ paths: new Map(), switches: [] })).fallback ??= fallback
    }
    if (wishes.appRoot && wishes.appRoot !== '/') {
      const treatment = { redirect: { status: 302, location: wishes.appRoot } }
      add({ ...everyPath, kind: 'exact' }, { ...respondWith(500), treatment }, '/')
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
    const protocol = wishes.protocol ?? (wishes.guessesTls && upstream.suggestsTls ? 'https' : upstream.protocol)
    return { weight: 1, to: { ...upstream, protocol, tls: wishes.backendTls }, treatment }
  }
}
