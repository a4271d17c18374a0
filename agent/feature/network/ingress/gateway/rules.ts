import { goDurationMs } from '../../../../../api/schema/form.ts'
import { serviceAccessRule } from '../../../../../api/schema/warning/ingress-access.ts'
import {
  attempt,
  checkedCors,
  checkedHeaders,
  checkedHost,
  checkedName,
  checkedNumber,
  checkedPath,
  checkedRedirect,
  checkedText,
  checkSize,
  quoted,
  ValidationError,
} from '../model/checks.ts'
import {
  backendtlspolicies,
  type Filter,
  type Listener,
  type PathModifier,
  type Reference,
  type Route,
  type RouteMatch,
  type RouteRule,
} from '../model/gateway-kinds.ts'
import {
  everyPath,
  type PathChange,
  type PathMatch,
  type Redirect,
  type RequestPolicy,
  type Rule,
  respondWith,
  type Target,
  type Upstream,
  type ValueMatch,
} from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { grantedKey } from './grants.ts'
import { routeDemand } from './route-demand.ts'

/** What a redirect takes from the listener. */
type Entrance = Pick<Listener, 'protocol' | 'port'>

const knownFields = new Set(['name', 'matches', 'filters', 'backendRefs', 'timeouts'])

/** The rules of an HTTPRoute, GRPCRoute or TLSRoute. Throws ValidationError for a value that cannot be served. */
export class RouteRules {
  /** The first unresolved reference. Requests for that backend get an error response. */
  unresolved: ValidationError | undefined
  readonly #route: Route
  readonly #sources: Sources
  readonly #isGrpc: boolean
  /** gRPC's clients read 503 as UNAVAILABLE. */
  readonly #failure: number
  #ways = 0
  #settingsBytes = 0

  constructor(route: Route, sources: Sources) {
    this.#route = route
    this.#sources = sources
    this.#isGrpc = route.kind === 'GRPCRoute'
    this.#failure = this.#isGrpc ? 503 : 500
  }

  /** Charges the budget before the route is attached to this number of further listeners and hosts. */
  reserve(listeners: number, hosts: number, tlsHosts: number): void {
    const demand = routeDemand(this.#route, listeners, hosts)
    this.#ways += demand.routes
    this.#settingsBytes += demand.settingsBytes
    checkSize(this.#ways, this.#settingsBytes)
    this.#sources.budget.charge(this.#route, { ...demand, routes: Math.max(hosts, demand.routes), tlsHosts })
  }

  at(entrance: Entrance): Rule[] {
    return (this.#route.spec.rules ?? []).flatMap((rule) => {
      for (const field of Object.keys(rule)) if (!knownFields.has(field)) this.#ignore(`the field ${field} of a rule`)
      return (rule.matches?.length ? rule.matches : [{}]).map((match) => {
        const path = this.#path(match)
        return { path, values: this.#values(match), targets: this.#targets(rule, path, entrance), owner: this.#route }
      })
    })
  }

  #ignore(what: string): void {
    this.#sources.tell(this.#route, { reason: 'IgnoredFields', message: `${what} is ignored` })
  }

  #path({ path, method }: RouteMatch): PathMatch {
    if (typeof method === 'object') return this.#grpcPath(method)
    const { type = 'PathPrefix', value = '/' } = path ?? {}
    const { length } = value
    if (type === 'RegularExpression') return { kind: 'pattern', value: this.#sources.pattern(value, 'whole'), length }
    return { kind: type === 'Exact' ? 'exact' : 'prefix', value: checkedPath(value), length }
  }

  #grpcPath({ type, service, method }: { type?: string; service?: string; method?: string }): PathMatch {
    if (!service && !method) return everyPath
    // The service's name counts before the method's.
    const length = service ? service.length + 2 : 1.5
    if (type !== 'RegularExpression' && service) {
      return { kind: method ? 'exact' : 'prefix', value: checkedPath(`/${service}/${method ?? ''}`), length }
    }
    if (type !== 'RegularExpression') checkedName(method!)
    return {
      kind: 'pattern',
      value: this.#sources.pattern(`/(?:${service || '[^/]+'})/(?:${method || '[^/]+'})`, 'whole'),
      length,
    }
  }

  #values({ method, headers = [], queryParams = [] }: RouteMatch): ValueMatch[] {
    const matches = (of: ValueMatch['of'], given: typeof headers) =>
      given.map(({ type, name, value }) => {
        const isPattern = type === 'RegularExpression'
        return {
          of,
          name: checkedName(name),
          isPattern,
          value: isPattern ? this.#sources.pattern(value, 'whole') : checkedText(value),
        }
      })
    // If header names differ only in case, the first one counts.
    const distinct = headers.filter(
      ({ name }, at) => headers.findIndex((one) => one.name.toLowerCase() === name.toLowerCase()) === at,
    )
    if (distinct.length + queryParams.length > 32)
      throw new ValidationError('a match has more than 32 headers and parameters')
    return [
      ...matches('method', typeof method === 'string' ? [{ name: 'method', value: method }] : []),
      ...matches('header', distinct),
      ...matches('query', queryParams),
    ]
  }

  #targets(
    { filters = [], backendRefs = [], timeouts = {} }: RouteRule,
    path: PathMatch,
    entrance: Entrance,
  ): Target[] {
    const limitsMs = Object.values(timeouts).map(durationMs)
    const answerTimeoutMs = limitsMs.length > 0 ? Math.min(...limitsMs) : undefined
    const target = (to: Upstream | undefined, weight: number, own: Filter[]): Target => {
      const treatment: RequestPolicy = { answerTimeoutMs }
      // An unknown filter may be an access control, so it is never skipped.
      const areKnown = [...filters, ...own].every((filter) => this.#apply(filter, treatment, path, entrance))
      return areKnown ? { weight, to: to ?? this.#failure, treatment } : { ...respondWith(this.#failure), weight }
    }
    const targets = backendRefs
      .map((one) => target(this.#upstream(one), checkedNumber(one.weight ?? 1, 0, 1_000_000), one.filters ?? []))
      .filter(({ weight }) => weight > 0)
    return targets.length > 0 ? targets : [target(undefined, 1, [])]
  }

  #upstream(reference: Reference): Upstream | undefined {
    const { objects } = this.#sources
    const found = attempt(() => {
      const rule = serviceAccessRule(this.#route.metadata?.annotations)
      if (rule) throw new ValidationError(`its requests fail, because the annotation ${rule.key} ${rule.why}`, 'Closed')
      const key = grantedKey(objects, this.#route, reference, 'Service')
      const policies = objects.list(backendtlspolicies, key.split('/')[0])
      if (policies.some(({ spec }) => spec.targetRefs?.some(({ name }) => name === reference.name))) {
        throw new ValidationError(
          `the Service ${key} has a BackendTLSPolicy, but backend certificate validation is not supported: remove the policy, or pass TLS through`,
          'UnsupportedProtocol',
        )
      }
      return this.#sources.upstream(this.#route, key, reference.port)
    })
    if (found instanceof ValidationError) {
      this.unresolved ??= found
      return undefined
    }
    return this.#isGrpc ? { ...found, protocol: found.protocol === 'https' ? 'h2' : 'h2c' } : found
  }

  /** False for a filter that is not known. */
  #apply(filter: Filter, treatment: RequestPolicy, path: PathMatch, entrance: Entrance): boolean {
    const settings = <K extends keyof Filter>(key: K) => {
      if (!filter[key]) throw new ValidationError(`a filter of type ${filter.type} needs the field ${key}`)
      return filter[key]
    }
    const { requestHeaders = [], responseHeaders = [] } = treatment
    switch (filter.type) {
      case 'RequestHeaderModifier':
        treatment.requestHeaders = [...requestHeaders, checkedHeaders(settings('requestHeaderModifier'))]
        return true
      case 'ResponseHeaderModifier':
        treatment.responseHeaders = [...responseHeaders, checkedHeaders(settings('responseHeaderModifier'))]
        return true
      case 'RequestRedirect':
        treatment.redirect = redirectOf(settings('requestRedirect'), entrance)
        treatment.path = pathChange(settings('requestRedirect').path, path)
        return true
      case 'URLRewrite': {
        const { hostname, path: modifier } = settings('urlRewrite')
        if (hostname)
          treatment.requestHeaders = [...requestHeaders, { set: [{ name: 'host', value: checkedHost(hostname) }] }]
        treatment.path = pathChange(modifier, path) ?? treatment.path
        return true
      }
      case 'RequestMirror':
        this.#mirror(settings('requestMirror'), treatment)
        return true
      case 'CORS':
        treatment.cors = checkedCors(settings('cors'))
        return true
      default:
        this.unresolved ??= new ValidationError(
          `filters of type ${filter.type} are not supported, so the rule's requests fail: remove the filter`,
          'InvalidKind',
        )
        return false
    }
  }

  #mirror(
    { backendRef, percent = 100, fraction }: NonNullable<Filter['requestMirror']>,
    treatment: RequestPolicy,
  ): void {
    const upstream = this.#upstream(backendRef)
    const share = fraction ? fraction.numerator / (fraction.denominator ?? 100) : percent / 100
    if (this.#isGrpc) this.#ignore('a mirror of gRPC')
    else if (upstream && share > 0)
      treatment.mirrors = [...(treatment.mirrors ?? []), { upstream, share: Math.min(1, share) }]
  }
}

function redirectOf(given: NonNullable<Filter['requestRedirect']>, entrance: Entrance): Redirect {
  const scheme = (given.scheme ?? entrance.protocol.toLowerCase()) === 'https' ? 'https' : 'http'
  const usual = scheme === 'https' ? 443 : 80
  const port = checkedNumber(given.port ?? (given.scheme ? usual : entrance.port), 1, 65_535)
  const host = given.hostname && checkedHost(given.hostname)
  return { status: checkedRedirect(given.statusCode ?? 302), scheme, host, port: port === usual ? undefined : port }
}

function pathChange(modifier: PathModifier | undefined, { kind, value }: PathMatch): PathChange | undefined {
  if (!modifier) return undefined
  const isWhole = modifier.type === 'ReplaceFullPath'
  const field = isWhole ? 'replaceFullPath' : 'replacePrefixMatch'
  if (modifier[field] === undefined)
    throw new ValidationError(`a path of type ${modifier.type} needs the field ${field}`)
  const to = checkedPath(modifier[field] || '/')
  if (isWhole) return { kind: 'whole', to }
  if (kind !== 'prefix') throw new ValidationError('ReplacePrefixMatch needs a match of type PathPrefix')
  return { kind: 'prefix', segments: value.split('/').filter(Boolean).length, to }
}

/** A duration of zero is no limit. */
function durationMs(text: string): number {
  const ms = goDurationMs(text || '0s', /(\d{1,5})(h|ms|m|s)/y)
  if (ms === undefined || text.length > 32)
    throw new ValidationError(`${quoted(text)} is not a duration such as 30s or 1m30s`)
  return ms || Number.POSITIVE_INFINITY
}
