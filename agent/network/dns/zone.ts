import { type Address, formatAddress, parseAddress } from '../address/address.ts'
import type { DnsRecord, Reply } from './reply.ts'
import { classIn, type Query, rcodes, types } from './wire.ts'

/** One endpoint of a service. */
export interface NamedEndpoint {
  /** Its pod's hostname, or its address with dashes. */
  hostname: string
  address: Address
  ports: ServicePortName[]
}

export interface ServicePortName {
  /** Empty for the one port without a name, which only the names of services and endpoints lead to. */
  name: string
  protocol: 'tcp' | 'udp' | 'sctp'
  port: number
}

/** A service as its names see it. */
export type ServiceNames =
  | { kind: 'cluster-ip'; addresses: Address[]; ports: ServicePortName[]; endpoints: NamedEndpoint[] }
  | { kind: 'headless'; endpoints: NamedEndpoint[]; selector?: Record<string, string> }
  | { kind: 'external-name'; target: string }

/** What the zone is answered from. */
export interface NameView {
  /** Changes with every change of a name. Absent while answers may depend on the client. */
  readonly revision?: number
  service(namespace: string, name: string): ServiceNames | undefined
  /** The name of the Service that has this alias. */
  aliasTarget(namespace: string, alias: string): string | undefined
  /** What `name` stands for in the networks of the pod of `namespace` that has the address `client`. */
  networkAddresses(namespace: string, name: string, client: string): Address[]
  hasNamespace(namespace: string): boolean
  /** Names of services, else of endpoints, relative to the zone (`web.default.svc`), by address. */
  namesOf(address: string): string[]
}

export interface ZoneOptions {
  clusterDomain: string
  dnsAddress: Address
  /** True for addresses of pods and services: their reverse names are the cluster's alone. */
  isClusterAddress(address: Address): boolean
}

/** An answer of the cluster's own zones, or what else must be done. */
export type ZoneAnswer =
  | { kind: 'reply'; reply: Reply }
  /** The name is an alias: the answer is `reply` and, behind it, what the target resolves to. */
  | { kind: 'alias'; reply: Reply; target: string }
  /** Not a name of the cluster. */
  | { kind: 'elsewhere' }

/** As the widely deployed cluster DNS has it: short, since services come and go. */
export const ttlSeconds = 5
/** Of the specification of Kubernetes' DNS-based service discovery that this follows. */
const schemaVersion = '1.1.0'

type Found = { records: DnsRecord[]; additionals?: DnsRecord[]; alias?: string } | undefined

/** The names of Kubernetes' DNS-Based Service Discovery, version 1.1.0. */
export class Zone {
  readonly #options: ZoneOptions
  readonly #domain: string[]

  constructor(options: ZoneOptions) {
    this.#options = options
    this.#domain = options.clusterDomain.toLowerCase().split('.')
  }

  /** Answers a query. `turn` is any number; answers of several addresses begin at another one with each. */
  answer(query: Query, view: NameView, turn: number, client = ''): ZoneAnswer {
    const { labels } = query
    const isOurs = this.#domain.every((label, index) => labels[labels.length - this.#domain.length + index] === label)
    const reversed = isOurs ? undefined : reverseAddress(labels)
    if (!isOurs && (reversed === undefined || !this.#isKnown(reversed, view))) return { kind: 'elsewhere' }
    if (query.class !== classIn || query.type === types.AXFR) return { kind: 'reply', reply: { rcode: rcodes.REFUSED } }
    const name = labels.join('.')
    const found =
      reversed !== undefined
        ? this.#pointer(name, reversed, view)
        : this.#find(labels.slice(0, -this.#domain.length), name, query.type, view, client)
    const soa = this.#authority(reversed !== undefined ? labels.slice(-2).join('.') : this.#options.clusterDomain)
    if (found === undefined)
      return { kind: 'reply', reply: { rcode: rcodes.NXDOMAIN, isAuthoritative: true, authorities: [soa] } }
    const wanted = found.records.filter(({ type }) => query.type === types.ANY || types[type] === query.type)
    const answers = found.alias === undefined ? rotate(wanted, turn) : found.records
    const reply: Reply = {
      rcode: rcodes.NOERROR,
      isAuthoritative: true,
      answers,
      authorities: answers.length === 0 ? [soa] : [],
      additionals: query.type === types.SRV ? found.additionals : [],
    }
    if (found.alias !== undefined && query.type !== types.CNAME) return { kind: 'alias', reply, target: found.alias }
    return { kind: 'reply', reply }
  }

  /** Endpoints that people have written down may lie anywhere. */
  #isKnown(address: Address, view: NameView): boolean {
    return this.#options.isClusterAddress(address) || view.namesOf(formatAddress(address)).length > 0
  }

  #find(labels: string[], name: string, type: number, view: NameView, client: string): Found {
    const { clusterDomain, dnsAddress } = this.#options
    if (labels.length === 0) {
      const target = `ns.dns.${clusterDomain}`
      return { records: [this.#authority(clusterDomain), { name, ttlSeconds, type: 'NS', target }] }
    }
    const kind = labels.at(-1)
    const namespace = labels.at(-2)
    if (name === `ns.dns.${clusterDomain}`) return { records: [addressRecord(name, dnsAddress)] }
    if (name === `dns.${clusterDomain}`) return { records: [] }
    if (name === `dns-version.${clusterDomain}`)
      return { records: [{ name, ttlSeconds, type: 'TXT', text: schemaVersion }] }
    if (kind !== 'svc' && kind !== 'pod') return undefined
    if (namespace === undefined) return { records: [] }
    if (!view.hasNamespace(namespace)) return undefined
    if (labels.length === 2) return { records: [] }
    if (kind === 'pod') return labels.length === 3 ? podRecords(labels[0]!, name) : undefined
    const recordsOf = (label: string | undefined, prefix: string[]): Found => {
      const service = label === undefined ? undefined : view.service(namespace, label)
      const serviceName = `${label}.${namespace}.svc.${clusterDomain}`
      return service && serviceRecords(service, prefix, { name, serviceName, type })
    }
    const found = recordsOf(labels.at(-3), labels.slice(0, -3))
    // An alias never takes the name of a Service, even while that Service has no endpoints.
    if (found || (labels.length === 3 && view.service(namespace, labels[0]!))) return found
    const alias = labels.slice(0, -2).join('.')
    const target = view.aliasTarget(namespace, alias)
    if (target !== undefined) return recordsOf(target, [])
    const records = view.networkAddresses(namespace, alias, client).map((address) => addressRecord(name, address))
    return records.length > 0 ? { records: distinct(records) } : undefined
  }

  #pointer(name: string, address: Address, view: NameView): Found {
    const targets = view.namesOf(formatAddress(address))
    if (targets.length === 0) return undefined
    const { clusterDomain } = this.#options
    return {
      records: targets.map((target) => ({ name, ttlSeconds, type: 'PTR', target: `${target}.${clusterDomain}` })),
    }
  }

  #authority(zone: string): DnsRecord {
    const { clusterDomain } = this.#options
    return {
      name: zone,
      ttlSeconds,
      type: 'SOA',
      primary: `ns.dns.${clusterDomain}`,
      mailbox: `hostmaster.${clusterDomain}`,
      serial: 1,
      minimumSeconds: ttlSeconds,
    }
  }
}

interface Asked {
  name: string
  /** `web.default.svc.cluster.local`. */
  serviceName: string
  type: number
}

/** An address that a name leads to, and one of the ports that it is served at there. */
interface Target {
  /** The name that has this address alone. */
  name: string
  address: Address
  /** Undefined where the service names no port. */
  port?: ServicePortName
}

/** `prefix` is what stands before the service: nothing, an endpoint's hostname, or `_port._protocol`. */
function serviceRecords(service: ServiceNames, prefix: string[], { name, serviceName, type }: Asked): Found {
  if (service.kind === 'external-name') {
    if (prefix.length > 0) return undefined
    return { records: [{ name, ttlSeconds, type: 'CNAME', target: service.target }], alias: service.target }
  }
  const [first, second] = prefix
  if (prefix.length > 2) return undefined
  const isEndpoint = first !== undefined && second === undefined && !first.startsWith('_')
  const targets = isEndpoint
    ? endpointTargets(service, serviceName).filter((target) => target.name === `${first}.${serviceName}`)
    : targetsOf(service, serviceName).filter(({ port }) => matches(port, prefix))
  // No endpoint is ready, or none has the port: there is no such name.
  if (targets.length === 0) return undefined
  // `_tcp.web...` only exists so that names below it can.
  if (first?.startsWith('_') && second === undefined) return { records: [] }
  if (type !== types.SRV && type !== types.ANY) return { records: addressRecords(name, targets) }
  const additionals = targets.map((target) => addressRecord(target.name, target.address))
  const records = type === types.ANY ? addressRecords(name, targets) : []
  return { records: [...records, ...portRecords(name, targets)], additionals: distinct(additionals) }
}

/** Whether a port is meant by `_port._protocol`, `_protocol` or nothing. */
function matches(port: ServicePortName | undefined, prefix: string[]): boolean {
  if (prefix.length === 0) return true
  const [portName, protocol] = prefix.length === 1 ? [undefined, prefix[0]] : prefix
  return port !== undefined && `_${port.protocol}` === protocol && (portName ?? `_${port.name}`) === `_${port.name}`
}

function targetsOf(service: Exclude<ServiceNames, { kind: 'external-name' }>, serviceName: string): Target[] {
  if (service.kind === 'headless') return endpointTargets(service, serviceName)
  return service.addresses.flatMap((address) => service.ports.map((port) => ({ name: serviceName, address, port })))
}

const endpointTargets = ({ endpoints }: { endpoints: NamedEndpoint[] }, serviceName: string): Target[] =>
  endpoints.flatMap(({ hostname, address, ports }) => {
    const target = { name: `${hostname}.${serviceName}`, address }
    return ports.length === 0 ? [target] : ports.map((port) => ({ ...target, port }))
  })

const addressRecords = (name: string, targets: Target[]): DnsRecord[] =>
  distinct(targets.map(({ address }) => addressRecord(name, address)))

/** All targets share the weight of 100, as the widely deployed cluster DNS has it. */
function portRecords(name: string, targets: Target[]): DnsRecord[] {
  const weight = Math.max(1, Math.floor(100 / targets.length))
  return distinct(
    targets.flatMap(({ name: target, port }): DnsRecord[] =>
      port === undefined ? [] : [{ name, ttlSeconds, type: 'SRV', priority: 0, weight, port: port.port, target }],
    ),
  )
}

function distinct(records: DnsRecord[]): DnsRecord[] {
  const keyOf = (record: DnsRecord) =>
    record.type === 'SRV'
      ? `${record.target} ${record.port}`
      : `${record.name} ${(record as { address: Address }).address}`
  return [...new Map(records.map((record) => [keyOf(record), record])).values()]
}

/** `10-42-0-7.default.pod`: the address says itself (upstream's deprecated, but expected, form). */
function podRecords(label: string, name: string): Found {
  const address = parseAddress(label.replaceAll('-', '.')) ?? parseAddress(label.replaceAll('-', ':'))
  return address && { records: [addressRecord(name, address)] }
}

export const addressRecord = (name: string, address: Address): DnsRecord => ({
  name,
  ttlSeconds,
  type: address.length === 4 ? 'A' : 'AAAA',
  address,
})

/** The address of `7.0.42.10.in-addr.arpa` or of an `ip6.arpa` name. */
function reverseAddress(labels: string[]): Address | undefined {
  if (labels.at(-1) !== 'arpa') return undefined
  const digits = labels.slice(0, -2).reverse()
  if (labels.at(-2) === 'in-addr') return digits.length === 4 ? parseAddress(digits.join('.')) : undefined
  if (labels.at(-2) !== 'ip6' || digits.length !== 32) return undefined
  return parseAddress(
    Array.from({ length: 8 }, (_, group) => digits.slice(group * 4, group * 4 + 4).join('')).join(':'),
  )
}

function rotate(records: DnsRecord[], turn: number): DnsRecord[] {
  const start = records.length > 1 ? turn % records.length : 0
  return start === 0 ? records : [...records.slice(start), ...records.slice(0, start)]
}
