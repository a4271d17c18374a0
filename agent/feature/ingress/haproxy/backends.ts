import { digestOf, type Target, type Upstream } from '../model/model.ts'
import { cookieRule, requestPolicyRules, sourceRules } from './request-policy.ts'
import { duration, type Lines, section } from './syntax.ts'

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

/** How long a client may be silent in the middle of a request. A route with a longer timeout raises it for its own requests. */
export const clientTimeoutMs = 300_000
const setClientTimeout = 'http-request set-timeout client'
/** A gRPC stream may be idle for a long time. */
const streamTimeoutMs = 3600_000
/** To be mirrored, a body must fit into one HAProxy buffer together with its headers. */
const maxMirroredBytes = 16_384

/** As with ingress-nginx, a pod's certificate is not checked. */
const serverOptions: Record<Upstream['protocol'], string> = {
  http: '',
  h2c: ' proto h2',
  https: ' ssl verify none sni var(txn.host)',
  h2: ' ssl verify none sni var(txn.host) alpn h2',
}

/** The backends of a configuration. Each is named after what it does, so that equal targets share one. */
export class Backends {
  readonly all = new Map<string, Backend>()
  readonly #names = new Map<Target, string>()

  nameOf(target: Target, mode: 'http' | 'tcp' = 'http'): string {
    const name = this.#names.get(target) ?? (mode === 'http' ? this.#http(target) : this.#tcp(target))
    this.#names.set(target, name)
    return name
  }

  /** Rules that choose among the targets by weight when the condition holds. They must follow `drawRandom`. */
  choice(targets: readonly Target[], condition: string, mode: 'http' | 'tcp'): string[] {
    const total = targets.reduce((sum, { weight }) => sum + weight, 0)
    let below = 0
    return targets.map((target) => {
      below += target.weight
      const luck = below < total ? ` { var(txn.luck) -m int lt ${Math.round((below / total) * luckRange)} }` : ''
      return `use_backend ${this.nameOf(target, mode)} if ${condition}${luck}`
    })
  }

  #http({ to, treatment }: Target): string {
    const rules = requestPolicyRules(treatment)
    if (typeof to === 'number') return this.#add([...rules, `http-request deny status ${to}`])
    const { connectTimeoutMs, mirrors = [], sticky = to.sticky } = treatment
    const answerTimeoutMs = treatment.answerTimeoutMs ?? (to.protocol.startsWith('h2') ? streamTimeoutMs : undefined)
    const isPatient = answerTimeoutMs !== undefined && answerTimeoutMs > clientTimeoutMs
    const lines = [
      isPatient && `${setClientTimeout} ${duration(answerTimeoutMs)}`,
      ...rules,
      mirrors.length > 0 &&
        `http-request wait-for-body time 1m if { req.hdr_val(content-length) 1:${maxMirroredBytes} }`,
      ...mirrors.map(({ upstream, share }) => {
        const mirror = this.nameOf({ weight: 1, to: upstream, treatment: {} })
        return `http-request lua.mirror ${mirror} if { rand(${luckRange}) lt ${Math.round(share * luckRange)} }`
      }),
      sticky && cookieRule(sticky),
      connectTimeoutMs !== undefined && `timeout connect ${duration(connectTimeoutMs)}`,
      answerTimeoutMs !== undefined && `timeout server ${duration(answerTimeoutMs)}`,
    ]
    return this.#add(
      lines,
      to,
      (endpoint) => serverOptions[to.protocol] + (sticky ? ` cookie ${digestOf(to.name + endpoint)}` : ''),
      sticky !== undefined,
    )
  }

  #tcp({ to, treatment }: Target): string {
    const refuse = 'tcp-request content reject'
    return typeof to === 'number'
      ? this.#add(['mode tcp', refuse])
      : this.#add(['mode tcp', ...sourceRules(treatment, refuse)], to)
  }

  #add(given: Lines, upstream?: Upstream, options = (_endpoint: string) => '', hasStickyCookie = false): string {
    const lines = [...given, ...(upstream?.hasAffinity ? ['balance source', 'hash-type consistent'] : [])].filter(
      Boolean,
    )
    const label = upstream?.name.replace(/[^a-z0-9-]/g, '_') ?? 'answer'
    const name = `${label}_${digestOf(`${upstream?.protocol} ${lines.join('\n')}`)}`
    // HAProxy 3.0 accepts that rule only in a section that can also be a frontend.
    const kind = lines.some((line) => String(line).startsWith(setClientTimeout)) ? 'listen' : 'backend'
    this.all.set(name, { text: section(`${kind} ${name}`, lines), upstream, options, hasStickyCookie })
    return name
  }
}
