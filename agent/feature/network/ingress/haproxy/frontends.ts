import { countingRules, countKey, unroutedKey } from '../metrics/counting.ts'
import { anyHost } from '../model/hosts.ts'
import {
  type Certificate,
  digestOf,
  type Port,
  respondWith,
  type Site,
  type Stream,
  type Target,
} from '../model/model.ts'
import type { ProxySettings } from '../model/proxy-settings.ts'
import { logRules } from './access-log.ts'
import { verifyingBind } from './access-rules.ts'
import { type Backends, drawRandom, weightedChoice } from './backends.ts'
import { forwardingRules } from './forwarding.ts'
import { routeByNormalPath } from './path-rules.ts'
import { entryName, jailName } from './paths.ts'
import { keyEnd, noRoute, RouteTables } from './route-tables.ts'
import { type Lines, section, word } from './syntax.ts'
import { certificateList, verifiedHosts } from './tls-hosts.ts'

/** What all ports of a configuration share. */
export interface FrontendContext {
  backends: Backends
  /** Adds a file and returns its name. */
  file(ending: string, lines: readonly string[]): string
  certificateFile(certificate: Certificate): string
  defaultCertificate: Certificate
  hasIpv6: boolean
  settings: ProxySettings
}

/** A site's hosts, each with its lookup result: a route table or a backend. */
type Leads = (site: Site) => Iterable<[host: string, lead: string]>

/** The sections that serve one port. */
export class Frontends {
  readonly #number: number
  readonly #isTls: boolean
  readonly #sites: Site[]
  readonly #hasAddresses: boolean
  readonly #workshop: FrontendContext
  readonly #sections: string[] = []

  constructor(number: number, { isTls, sites }: Port, workshop: FrontendContext) {
    this.#number = number
    this.#isTls = isTls
    this.#sites = [...sites.values()]
    this.#hasAddresses = this.#sites.some(({ addresses }) => addresses)
    this.#workshop = workshop
  }

  /** @param first rules that go before all routes */
  write(first: Lines): string[] {
    const needsSwitch =
      this.#hasAddresses || this.#sites.some((site) => site.streams.size > 0 || verifiedHosts(site).length > 0)
    const binds =
      this.#isTls && needsSwitch ? this.#switch() : this.#binds(this.#isTls ? this.#https(this.#sites[0]!) : '')
    // For subrequests to this proxy's own hosts.
    const self =
      this.#number < 1024 && `bind unix@${jailName}/self-${this.#number}.sock mode 666 accept-proxy name self`
    if (binds.length > 0)
      this.#sections.push(section(`frontend http-${this.#number}`, [...binds, self, ...this.#routing(first)]))
    return this.#sections
  }

  #binds(options: string): Lines {
    return [
      `bind 0.0.0.0:${this.#number} ${options}`,
      this.#workshop.hasIpv6 && `bind :::${this.#number} v6only ${options}`,
      `bind unix@${entryName(this.#number)} accept-proxy ${options}`,
      this.#workshop.settings.trusted?.usesProxyProtocol &&
        `tcp-request connection expect-proxy layer4 if ${this.#isTrusted()}`,
    ]
  }

  #isTrusted(): string {
    const { settings, file } = this.#workshop
    return settings.trusted ? `{ src -f ${file('list', settings.trusted.ranges)} }` : 'FALSE'
  }

  #https({ certificates }: Site): string {
    const { certificateFile, defaultCertificate, file } = this.#workshop
    const lines = certificateList(certificates, defaultCertificate, certificateFile)
    return `ssl crt-list ${file('list', lines)} alpn h2,http/1.1`
  }

  #routing(first: Lines): Lines {
    const tables = new RouteTables(this.#workshop.backends)
    const findHost = this.#lookUp('http-request', ({ hosts }) =>
      [...hosts].map(([host, { rules, fallback }]) => [host, tables.add(rules, fallback)]),
    )
    const { choices } = tables
    const paths = this.#workshop.file('map', tables.paths)
    const findPath = (field: number) =>
      `http-request set-var(txn.to) var(txn.lead),field(${field},:),concat(-,txn.key,${keyEnd}),map_beg(${paths},${noRoute})`
    const findRoute = [findPath(1), tables.hasFallbacks && `${findPath(2)} if { var(txn.to) -m str ${noRoute} }`]
    const found = 'use_backend %[var(txn.to),field(1,:)]'
    const choosing = [
      'http-request set-var(txn.own) var(txn.lead),field(1,:)',
      'http-request set-var(txn.fallback) var(txn.lead),field(2,:)',
      `http-request ${drawRandom}`,
      `${found} unless choose`,
    ]
    const { settings, backends } = this.#workshop
    return [
      ...(settings.logsRequests || backends.needs.accessLog ? logRules(settings.logsRequests === true) : []),
      ...countingRules,
      'http-request set-var(txn.host) req.fhdr(host),host_only,rtrim(.)',
      'http-request deny status 421 if { fc_pp_authority -m len gt 0 } !{ fc_pp_authority,strcmp(txn.host) eq 0 }',
      'http-request deny status 405 if METH_CONNECT',
      ...first,
      ...forwardingRules(this.#number, this.#isTls ? 'https' : 'http', settings, this.#isTrusted()),
      ...findHost,
      'http-request set-var(txn.key) path,hex',
      ...findRoute,
      `acl odd-path path -m sub ${word('%')} /. //`,
      'acl choose var(txn.lead) -m end :choose',
      // Most requests are done here.
      `http-request allow if !odd-path${choices.length > 0 ? ' !choose' : ''}`,
      ...routeByNormalPath(findRoute),
      ...(choices.length > 0 ? choosing.concat(choices) : []),
      found,
      'default_backend no-route',
    ]
  }

  /** Rules that set `txn.lead` from the destination address and `txn.host`. Exact names win, then longer wildcards. */
  #lookUp(when: string, leads: Leads): Lines {
    const { file } = this.#workshop
    const maps = { name: [] as string[], label: [] as string[], star: [] as string[], any: [] as string[] }
    const addresses: string[] = []
    for (const [index, site] of this.#sites.entries()) {
      const id = site.addresses ? `@${index}` : '@nodes'
      const end = this.#hasAddresses ? id : ''
      addresses.push(...(site.addresses ?? []).map((address) => `${address} ${id}`))
      for (const [host, lead] of leads(site)) {
        if (host === anyHost) maps.any.push(`any${end} ${lead}`)
        else if (host.startsWith('*')) maps.star.push(`${host.slice(1)}${end} ${lead}`)
        else if (host.startsWith('?')) maps.label.push(`${host.slice(2)}${end} ${lead}`)
        else maps.name.push(`${host}${end} ${lead}`)
      }
    }
    maps.star.sort((one, other) => other.indexOf(' ') - one.indexOf(' '))
    const withSite = this.#hasAddresses ? ',concat(,txn.site)' : ''
    const steps = [
      { lines: maps.name, key: 'var(txn.host)', by: 'str' },
      { lines: maps.label, key: 'var(txn.host),field(2,.,0)', by: 'str' },
      { lines: maps.star, key: 'var(txn.host)', by: 'end' },
      { lines: maps.any, key: 'str(any)', by: 'str' },
    ].filter(({ lines }) => lines.length > 0)
    return [
      // `dst` is the address from before the node's rules translated it.
      this.#hasAddresses && `${when} set-var(txn.site) dst,map_ip(${file('map', addresses)},@nodes)`,
      ...steps.map(
        ({ lines, key, by }, index) =>
          `${when} set-var(txn.lead) ${key}${withSite},map_${by}(${file('map', lines)})${index > 0 ? ' unless { var(txn.lead) -m found }' : ''}`,
      ),
    ]
  }

  /** Adds a TCP frontend that routes connections by SNI. Returns the binds at which HTTPS then arrives. */
  #switch(): string[] {
    const binds: string[] = []
    const choices: string[] = []
    const when = 'tcp-request content'
    const findHost = this.#lookUp(when, (site) => {
      const leads = new Map<string, string>()
      if (site.hosts.size > 0) {
        const { backend, bind } = this.#innerSocket(site.name)
        binds.push(`${bind} ${this.#https(site)}`)
        for (const host of [anyHost, ...site.hosts.keys()]) leads.set(host, backend)
      }
      for (const { authority, hosts, certificates } of verifiedHosts(site)) {
        const { backends } = this.#workshop
        const { backend, bind } = this.#innerSocket([site.name, authority.id])
        // The routes judge the result, so that the client gets an HTTP error.
        const verify = `${backends.trusting(authority)} verify optional ca-ignore-err all crt-ignore-err all no-tls-tickets`
        binds.push(`${bind} name ${verifyingBind(authority)} ${this.#https({ ...site, certificates })} ${verify}`)
        backends.needs.clientCertificates = true
        for (const host of hosts) leads.set(host, backend)
      }
      for (const [host, stream] of site.streams) {
        const author = site.authors.get(stream)
        const key = author && stream.targets.length > 0 ? countKey(author) : unroutedKey
        leads.set(host, this.#stream(`${site.name} ${host}`, stream, key, choices))
      }
      return leads
    })
    this.#sections.push(
      section(`frontend tls-${this.#number}`, [
        'mode tcp',
        ...this.#binds(''),
        'tcp-request inspect-delay 10s',
        `${when} reject unless { req.ssl_hello_type 1 }`,
        `${when} set-var(txn.host) req.ssl_sni,lower`,
        `${when} reject if { fc_pp_authority -m len gt 0 } !{ fc_pp_authority,strcmp(txn.host) eq 0 }`,
        ...findHost,
        `${when} ${drawRandom}`,
        ...choices,
        'use_backend %[var(txn.lead)]',
      ]),
    )
    return binds
  }

  #stream(place: string, { targets, certificates }: Stream, key: string, choices: string[]): string {
    const { backends, certificateFile, file } = this.#workshop
    const backendOf = (target: Target) => backends.streamNameOf(target, key)
    if (certificates.length > 0 && targets.length > 0) {
      const { backend, bind } = this.#innerSocket(place)
      const lines = [
        'mode tcp',
        `${bind} ssl crt-list ${file('list', certificates.map(certificateFile))}`,
        `tcp-request content ${drawRandom}`,
      ]
      this.#sections.push(
        section(`frontend behind-${backend}`, [...lines, ...weightedChoice(targets, 'TRUE', backendOf)]),
      )
      return backend
    }
    if (targets.length <= 1) return backendOf(targets[0] ?? respondWith(500))
    const lead = `weighted-${choices.length}`
    choices.push(...weightedChoice(targets, `{ var(txn.lead) -m str ${lead} }`, backendOf))
    return lead
  }

  /**
   * A socket between two frontends, which passes on the client's address and the host that it is restricted to. Its
   * name is derived from its purpose, since the process from before a reload may still connect to it.
   */
  #innerSocket(purpose: unknown): { backend: string; bind: string } {
    const backend = `in-${digestOf(JSON.stringify([this.#number, purpose])).slice(0, 16)}`
    const server = `server inner unix@/${backend}.sock send-proxy-v2 set-proxy-v2-tlv-fmt(0x02) %[fc_pp_authority]`
    this.#sections.push(section(`backend ${backend}`, ['mode tcp', server]))
    return { backend, bind: `bind unix@${jailName}/${backend}.sock mode 666 accept-proxy` }
  }
}
