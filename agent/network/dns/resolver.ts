import { HostNames } from './host-names.ts'
import { type DnsRecord, encodeQuestion, encodeRefusal, encodeReply, type Reply, udpLimitBytes } from './reply.ts'
import {
  classIn,
  headerBytes,
  isRefusal,
  maxMessageBytes,
  type Query,
  rcodes,
  readAnswer,
  readName,
  readQuery,
  types,
} from './wire.ts'
import type { NameView, Zone, ZoneAnswer } from './zone.ts'

/** Asks other servers: the answer's bytes, addressed to the query; undefined for none. */
export interface Forwarding {
  forward(query: Query, isTcp: boolean): Promise<Uint8Array | undefined>
  takeProbe(labels: string[]): boolean
}

export interface ResolverCounters {
  udpQueries: number
  tcpQueries: number
  /** Answered from the cluster's own zones. */
  local: number
  malformed: number
  truncated: number
  byRcode: Record<number, number>
}

/** Aliases of services that lead to aliases of services. */
const maxAliases = 8
/** Of the replies that are kept for repeated queries. When there are more, all are forgotten. */
const keptLimits = { count: 1000, queryBytes: 300 }

/** From a query's bytes to the answer's: the cluster's zones from memory, all else by forwarding. */
export class Resolver {
  readonly counters: ResolverCounters
  readonly hostNames = new HostNames()
  readonly #zone: Zone
  readonly #view: NameView
  readonly #forwarding: Forwarding
  /** UDP replies from the cluster's zone, by their query's bytes after the ID. */
  readonly #kept = new Map<string, Uint8Array>()
  #keptRevision: number | undefined
  #turn = 0

  constructor(
    zone: Zone,
    view: NameView,
    forwarding: Forwarding,
    counters: ResolverCounters = { udpQueries: 0, tcpQueries: 0, local: 0, malformed: 0, truncated: 0, byRcode: {} },
  ) {
    this.counters = counters
    this.#zone = zone
    this.#view = view
    this.#forwarding = forwarding
  }

  /** Undefined: no answer is due. Names of the cluster are answered at once, others by a promise. */
  resolve(
    bytes: Uint8Array,
    isTcp: boolean,
    client?: string,
  ): Uint8Array | undefined | Promise<Uint8Array | undefined> {
    if (isTcp) this.counters.tcpQueries++
    else this.counters.udpQueries++
    const key = isTcp ? undefined : this.#keyOf(bytes)
    const kept = key === undefined ? undefined : this.#kept.get(key)?.slice()
    if (kept !== undefined) {
      this.counters.local++
      kept[0] = bytes[0]!
      kept[1] = bytes[1]!
      return this.#counted(kept)
    }
    const query = readQuery(bytes)
    if (query === undefined || isRefusal(query)) {
      this.counters.malformed++
      return query === undefined || query.rcode === undefined ? undefined : this.#counted(encodeRefusal(query))
    }
    if (query.edns !== undefined && query.edns.version !== 0)
      return this.#encode(query, { rcode: rcodes.BADVERS }, isTcp)
    const answer = this.#answer(query, client)
    if (answer.kind === 'elsewhere') return this.#forward(query, isTcp)
    this.counters.local++
    if (answer.kind === 'reply') {
      const reply = this.#encode(query, answer.reply, isTcp)
      // Several records change their order with each query.
      const { isAuthoritative, answers = [] } = answer.reply
      if (key !== undefined && isAuthoritative && answers.length <= 1) this.#kept.set(key, new Uint8Array(reply))
      return reply
    }
    return this.#follow(query, answer.target, isTcp).then((answers) =>
      this.#encode(query, { ...answer.reply, answers: [...(answer.reply.answers ?? []), ...answers] }, isTcp),
    )
  }

  /** Undefined if the reply must not be kept. Forgets the kept replies when a name has changed. */
  #keyOf(bytes: Uint8Array): string | undefined {
    const { revision } = this.#view
    if (revision === undefined || bytes.length > keptLimits.queryBytes) return undefined
    if (revision !== this.#keptRevision || this.#kept.size > keptLimits.count) this.#kept.clear()
    this.#keptRevision = revision
    return Buffer.prototype.toString.call(bytes, 'latin1', 2)
  }

  #answer(query: Query, client?: string): ZoneAnswer {
    const answer = this.#zone.answer(query, this.#view, this.#turn++, client)
    return answer.kind === 'elsewhere' ? this.hostNames.answer(query) : answer
  }

  async #forward(query: Query, isTcp: boolean): Promise<Uint8Array | undefined> {
    if (this.#forwarding.takeProbe(query.labels)) return undefined
    if (query.type === types.AXFR) return this.#encode(query, { rcode: rcodes.REFUSED }, isTcp)
    const bytes = await this.#forwarding.forward(query, isTcp)
    const node = this.#nodeReply(query, bytes)
    if (node) return this.#encode(query, node, isTcp)
    if (bytes === undefined) return this.#encode(query, { rcode: rcodes.SERVFAIL }, isTcp)
    return this.#counted(isTcp || bytes.length <= limitOf(query, isTcp) ? bytes : truncate(bytes, query))
  }

  /** The site's own DNS comes first: it knows the node's address on the local network. */
  #nodeReply(query: Query, forwarded: Uint8Array | undefined): Reply | undefined {
    const reply = this.hostNames.nodeReply(query)
    return reply && forwarded && isUsefulToPods(forwarded, query) ? undefined : reply
  }

  /** The records behind an alias. What cannot be resolved is left to the client, which sees the alias. */
  async #follow(query: Query, target: string, isTcp: boolean): Promise<DnsRecord[]> {
    const records: DnsRecord[] = []
    let name = target
    for (let count = 0; count < maxAliases; count++) {
      const question = encodeQuestion(name, query.type)
      if (question === undefined) return records
      const labels = name.split('.')
      const next: Query = { ...query, labels, question, edns: undefined, class: classIn }
      const answer = this.#answer(next)
      if (answer.kind === 'elsewhere') {
        const bytes = await this.#forwarding.forward(next, isTcp)
        return [...records, ...(this.#nodeReply(next, bytes)?.answers ?? (bytes ? recordsOf(bytes) : []))]
      }
      records.push(...(answer.reply.answers ?? []))
      if (answer.kind === 'reply') return records
      name = answer.target
    }
    return records
  }

  #encode(query: Query, reply: Reply, isTcp: boolean): Uint8Array {
    return this.#counted(encodeReply(query, reply, limitOf(query, isTcp)))
  }

  #counted(bytes: Uint8Array): Uint8Array {
    const rcode = bytes[3]! & 15
    this.counters.byRcode[rcode] = (this.counters.byRcode[rcode] ?? 0) + 1
    if (bytes[2]! & 2) this.counters.truncated++
    return bytes
  }
}

const limitOf = (query: Query, isTcp: boolean): number => (isTcp ? maxMessageBytes : udpLimitBytes(query))

/**
 * Cuts a forwarded answer after the last answer record that fits, because musl before 1.2.4 does not retry over TCP.
 * Compressed names point backwards, so they stay valid.
 */
function truncate(bytes: Uint8Array, query: Query): Uint8Array {
  const ends = (readAnswer(bytes)?.answers ?? [])
    .map(({ dataOffset, dataBytes }) => dataOffset + dataBytes)
    .filter((end) => end <= udpLimitBytes(query))
  const cut = new Uint8Array(bytes.subarray(0, ends.at(-1) ?? headerBytes + query.question.length))
  cut[2] = cut[2]! | 2
  cut.fill(0, 6, headerBytes)
  new DataView(cut.buffer).setUint16(6, ends.length)
  return cut
}

/** A resolver on the host can serve /etc/hosts, where Debian and Ubuntu give the host's own name the address 127.0.1.1. */
function isUsefulToPods(bytes: Uint8Array, { type }: Query): boolean {
  if ((bytes[3]! & 15) !== rcodes.NOERROR) return false
  return type !== types.A || recordsOf(bytes).some((record) => record.type === 'A' && record.address[0] !== 127)
}

/** Addresses and aliases of another server's answer, in order. */
function recordsOf(bytes: Uint8Array): DnsRecord[] {
  return (readAnswer(bytes)?.answers ?? []).flatMap((record): DnsRecord[] => {
    const { labels, ttl: ttlSeconds, dataOffset, dataBytes } = record
    const name = labels.join('.')
    if (record.type === types.CNAME) {
      const target = readName(bytes, dataOffset)?.labels.join('.')
      return target === undefined ? [] : [{ name, ttlSeconds, type: 'CNAME', target }]
    }
    const address = bytes.subarray(dataOffset, dataOffset + dataBytes)
    if (record.type === types.A && dataBytes === 4) return [{ name, ttlSeconds, type: 'A', address }]
    if (record.type === types.AAAA && dataBytes === 16) return [{ name, ttlSeconds, type: 'AAAA', address }]
    return []
  })
}
