import { firstLimitTracker, trackRoute, trackRule } from '../metrics/counting.ts'
import type { Authority } from '../model/model.ts'
import { digestOf, type Target, type Upstream } from '../model/model.ts'
import { isInRange } from '../model/source-address.ts'
import { sourceRules } from './access-rules.ts'
import { failureRules } from './failures.ts'
import { requestPolicyRules } from './request-policy.ts'
import type { RuleContext } from './rule-context.ts'
import { cookieOption, stickyRules } from './sticky-cookie.ts'
import { duration, type Lines, section, word } from './syntax.ts'

export interface Backend {
  /** Its section, without servers. */
  text: string
  upstream?: Upstream
  hasStickyCookie?: boolean
  /** The options that follow a server's address. */
  options(endpoint: string): string
}

export const endpointsOf = ({ upstream, hasStickyCookie }: Backend): string[] =>
  (hasStickyCookie && upstream?.stickyEndpoints) || (upstream?.endpoints ?? [])

/** The range of the random number for weighted choices. */
const luckRange = 1_000_000
export const drawRandom = `set-var(txn.luck) rand(${luckRange})`

/** Rules that choose among the targets by weight when the condition holds. They must follow `drawRandom`. */
export function weightedChoice(
  targets: readonly Target[],
  condition: string,
  backendOf: (target: Target) => string,
): string[] {
  const total = targets.reduce((sum, { weight }) => sum + weight, 0)
  let below = 0
  return targets.map((target) => {
    below += target.weight
    const luck = below < total ? ` { var(txn.luck) -m int lt ${Math.round((below / total) * luckRange)} }` : ''
    return `use_backend ${backendOf(target)} if ${condition}${luck}`
  })
}

/** How long a client may be silent in the middle of a request. A route with a longer timeout raises it for its own requests. */
export const clientTimeoutMs = 300_000
const setClientTimeout = 'http-request set-timeout client'
/** A gRPC stream may be idle for a long time. */
const streamTimeoutMs = 3600_000
const isGrpc = '{ req.fhdr(content-type) -m beg application/grpc }'
/** To be mirrored, a body must fit into one HAProxy buffer together with its headers. */
const maxMirroredBytes = 16_384

/** WebSockets always use HTTP/1.1, because few servers accept them over HTTP/2 (RFC 8441). */
const protocolOptions: Record<Upstream['protocol'], string> = {
  http: '',
  https: '',
  h2c: ' proto h2 ws h1',
  h2: ' alpn h2 ws h1',
  negotiated: ' alpn h2,http/1.1 ws h1',
}

/** The backends of a configuration. Each is named after what it does, so that equal targets share one. */
export class Backends {
  readonly all = new Map<string, Backend>()
  /** What the backends need from the rest of the configuration. */
  readonly needs = {
    files: new Map<string, string>(),
    headerNames: new Set<string>(),
    headBytes: 0,
    accessLog: false,
    clientCertificates: false,
  }
  readonly #names = new Map<Target, string>()

  nameOf(target: Target): string {
    const name = this.#names.get(target) ?? this.#http(target)
    this.#names.set(target, name)
    return name
  }

  /** The backend for TLS connections, which are counted under `key`. */
  streamNameOf({ to, treatment }: Target, key: string): string {
    const refuse = 'tcp-request content reject'
    const lines = ['mode tcp', trackRule('tcp-request content', `str(${key})`)]
    return typeof to === 'number'
      ? this.#add([...lines, refuse])
      : this.#add([...lines, ...sourceRules(treatment, refuse)], to)
  }

  /** The options of a bind or server that verify the peer with this CA. */
  trusting({ id, files }: Authority): string {
    const { pem, revoked } = files()
    return `ca-file ${this.#file(`ca-${id}.pem`, pem)}${revoked && ` crl-file ${this.#file(`crl-${id}.pem`, revoked)}`}`
  }

  #file(name: string, text: string): string {
    this.needs.files.set(name, text)
    return name
  }

  #serverOptions({ protocol, tls: { serverName, authority, certificate } = {} }: Upstream): string {
    if (protocol === 'http' || protocol === 'h2c') return protocolOptions[protocol]
    return [
      ` ssl verify ${authority ? `required ${this.trusting(authority)}` : 'none'}`,
      ` sni ${serverName ? `str(${word(serverName)})` : 'var(txn.host)'}`,
      certificate ? ` crt ${this.#file(`${certificate.id}.pem`, certificate.pem)}` : '',
      protocolOptions[protocol],
    ].join('')
  }

  #context(): RuleContext {
    let [names, counters] = [0, firstLimitTracker]
    return {
      unique: (prefix) => `${prefix}${names++}`,
      counter: () => counters++,
      // When a table is full, its oldest clients are forgotten. Namespaces cannot push out each other's.
      table: (namespace) =>
        this.#add([
          `description ${word(namespace)}`,
          'stick-table type binary len 20 size 32k expire 1h store gpt(2),conn_cur',
        ]),
      backend: (to) => this.#http({ weight: 1, to, treatment: {} }, true),
      spell: (name) => void this.needs.headerNames.add(name),
    }
  }

  #http({ to, treatment }: Target, isForSubrequests = false): string {
    const rules = [trackRoute, ...requestPolicyRules(treatment, this.#context())]
    this.needs.headBytes = Math.max(this.needs.headBytes, treatment.headBytes ?? 0)
    this.needs.accessLog ||= treatment.logsRequests === true
    if (typeof to === 'number') return this.#add([...rules, `http-request deny status ${to}`])
    const { connectTimeoutMs, mirrors = [], sticky = to.sticky } = treatment
    const answerTimeoutMs = treatment.answerTimeoutMs ?? (to.protocol.startsWith('h2') ? streamTimeoutMs : undefined)
    const isPatient = answerTimeoutMs !== undefined && answerTimeoutMs > clientTimeoutMs
    const options = this.#serverOptions(to) + (treatment.hashBy ? ' hash-key addr-port' : '')
    const lines = [
      // A server that is added at run time can use only the files that were loaded at the start.
      to.tls && `server files unix@/none.sock disabled${options}`,
      ...(treatment.hashBy ? ['balance hash var(txn.hash)', 'hash-type consistent'] : []),
      isPatient && `${setClientTimeout} ${duration(answerTimeoutMs)}`,
      ...(to.protocol === 'negotiated' && answerTimeoutMs === undefined
        ? [setClientTimeout, 'http-request set-timeout server'].map(
            (rule) => `${rule} ${duration(streamTimeoutMs)} if ${isGrpc}`,
          )
        : []),
      // Each subrequest arrives on a new connection, for which HAProxy would otherwise open a new one too.
      isForSubrequests && 'http-reuse always',
      ...failureRules(isForSubrequests ? 'all' : treatment.repeatsNothing ? 'none' : 'idempotent'),
      // A pod that has only closed an idle connection keeps its clients.
      (sticky || treatment.hashBy || to.hasAffinity) && 'option redispatch 2',
      ...rules,
      mirrors.length > 0 &&
        `http-request wait-for-body time 1m if { req.hdr_val(content-length) 1:${maxMirroredBytes} }`,
      ...mirrors.map(({ upstream, share, host }) => {
        const requestHeaders = host ? [{ set: [{ name: 'host', value: host }] }] : []
        const mirror = this.nameOf({ weight: 1, to: upstream, treatment: { requestHeaders } })
        return `http-request lua.mirror ${mirror} if { rand(${luckRange}) lt ${Math.round(share * luckRange)} }`
      }),
      ...(sticky ? stickyRules(sticky) : []),
      treatment.connectAttempts !== undefined && `retries ${treatment.connectAttempts - 1}`,
      connectTimeoutMs !== undefined && `timeout connect ${duration(connectTimeoutMs)}`,
      answerTimeoutMs !== undefined && `timeout server ${duration(answerTimeoutMs)}`,
    ]
    return this.#add(
      lines,
      to,
      (endpoint) => options + (sticky ? cookieOption(to, endpoint) : ''),
      sticky !== undefined,
    )
  }

  #add(given: Lines, upstream?: Upstream, options = (_endpoint: string) => '', hasStickyCookie = false): string {
    const lines = [...given, ...(upstream?.hasAffinity ? ['balance source', 'hash-type consistent'] : [])].filter(
      Boolean,
    )
    const label = upstream?.name.replace(/[^a-z0-9-]/g, '_') ?? 'answer'
    const source = upstream?.source
    const sourceText = source?.address.includes(':') ? `[${source.address}]` : source?.address
    const from = (endpoint: string) =>
      source && isInRange(endpoint.slice(0, endpoint.lastIndexOf(':')), source.range) ? ` source ${sourceText}` : ''
    const name = `${label}_${digestOf(`${upstream?.protocol} ${source?.address} ${lines.join('\n')}`)}`
    // HAProxy 3.0 accepts that rule only in a section that can also be a frontend.
    const kind = lines.some((line) => String(line).startsWith(setClientTimeout)) ? 'listen' : 'backend'
    this.all.set(name, {
      text: section(`${kind} ${name}`, lines),
      upstream,
      options: (endpoint) => options(endpoint) + from(endpoint),
      hasStickyCookie,
    })
    return name
  }
}
