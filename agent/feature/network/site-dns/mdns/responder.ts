/** A multicast DNS responder for address records on one link (RFC 6762). Pure: the caller passes the time and sends the packets. */
import { AUTHORITATIVE_ANSWER, type Packet, type PacketRecord } from 'dns-packet'
import { parseAddress } from '../../../../network/address/address.ts'
import type { Outcome } from '../shared/report.ts'

const ttlSeconds = 120
const legacyTtlSeconds = 10
const probeIntervalMs = 250
const probes = 3
const announcements = 2
/** Between two multicasts of a name, and after a lost tie-break. */
const pauseMs = 1000
const retryMs = 60_000

interface Entry {
  name: string
  records: PacketRecord[]
  /** Probing has succeeded. New addresses need no new probes (section 8.4). */
  isOwned: boolean
  /** Counts the probes and then the announcements. */
  sent: number
  sentMs: number
  dueMs: number
  /** The address of the host that has the name. */
  rival?: string
}

const isAddress = ({ type }: PacketRecord) => type === 'A' || type === 'AAAA'
/** Sorts as section 8.2 requires: by type, then by data. */
const keyOf = ({ type, data }: PacketRecord) =>
  `${type} ${Buffer.from(parseAddress(String(data)) ?? []).toString('hex')}`
const includes = (records: PacketRecord[], record: PacketRecord) => records.some((one) => keyOf(one) === keyOf(record))
const response = (answers: PacketRecord[]): Packet => ({ type: 'response', flags: AUTHORITATIVE_ANSWER, answers })
const addressesByName = (records: PacketRecord[] = []) =>
  Map.groupBy(records.filter(isAddress), ({ name }) => name.toLowerCase())

/** The NSEC record tells clients not to wait for the other address family. */
function announcementOf({ name, records }: Entry): Packet {
  const data = { nextDomain: name, rrtypes: [...new Set(records.map(({ type }) => type))] }
  const additionals = [{ name, type: 'NSEC', ttl: ttlSeconds, flush: true, data }]
  return { ...response(records.map((record) => ({ ...record, flush: true }))), additionals }
}

export class Responder {
  readonly #entries = new Map<string, Entry>()

  /** When `tick` has something to send. Infinite while idle. */
  get dueMs(): number {
    return Math.min(...this.#entries.values().map(({ dueMs }) => dueMs))
  }

  /** Replaces all names, and returns the goodbyes. A name without addresses keeps those that it had. */
  set(names: ReadonlyMap<string, readonly string[]>, startMs: number): Packet[] {
    const goodbyes: Packet[] = []
    for (const name of new Set([...this.#entries.keys(), ...names.keys()])) {
      const addresses = names.get(name)
      if (addresses?.length === 0) continue
      const records = (addresses ?? []).map((data) => ({
        name,
        type: data.includes(':') ? 'AAAA' : 'A',
        ttl: ttlSeconds,
        data,
      }))
      const old = this.#entries.get(name)
      if (Bun.deepEquals(old?.records, records)) continue
      const wasOwned = old?.isOwned === true
      const gone = wasOwned ? old.records.filter((record) => !includes(records, record)) : []
      if (gone.length > 0) goodbyes.push(response(gone.map((record) => ({ ...record, ttl: 0 }))))
      if (addresses)
        this.#entries.set(name, {
          name,
          records,
          isOwned: wasOwned,
          sent: wasOwned ? probes : 0,
          sentMs: 0,
          dueMs: startMs,
        })
      else this.#entries.delete(name)
    }
    return goodbyes
  }

  /** The probes, announcements and responses that are due. */
  tick(nowMs: number): Packet[] {
    const due = [...this.#entries.values()].filter(({ dueMs }) => dueMs <= nowMs)
    return due.map((entry): Packet => {
      entry.sent++
      entry.isOwned = entry.sent > probes
      entry.sentMs = nowMs
      if (!entry.isOwned) {
        entry.dueMs = nowMs + probeIntervalMs
        // It asks for multicast responses, because another responder on this host may get the unicast ones (section 15.1).
        return { type: 'query', questions: [{ name: entry.name, type: 'ANY' }], authorities: entry.records }
      }
      entry.rival = undefined
      entry.dueMs = entry.sent < probes + announcements ? nowMs + pauseMs : Number.POSITIVE_INFINITY
      return announcementOf(entry)
    })
  }

  /** Takes a packet from port 5353. Responses come from `tick`. */
  receive(packet: Packet, from: string, nowMs: number): void {
    if (packet.type === 'query') this.#query(packet, nowMs)
    else
      for (const [name, records] of addressesByName([...(packet.answers ?? []), ...(packet.additionals ?? [])])) {
        const entry = this.#entries.get(name)
        if (entry) heard(entry, records, from, nowMs)
      }
  }

  /** The unicast response for a simple resolver, which asks from another port (section 6.7). */
  answerLegacy({ type, id, questions = [] }: Packet): Packet | undefined {
    const question = type === 'query' ? questions[0] : undefined
    const entry = question && this.#entries.get(question.name.toLowerCase())
    if (!question || !entry?.isOwned) return undefined
    const answers = entry.records.filter((record) => [record.type, 'ANY'].includes(question.type))
    return {
      ...response(answers.map((record) => ({ ...record, ttl: legacyTtlSeconds }))),
      id,
      questions: [{ ...question, class: 'IN' }],
    }
  }

  outcomeOf(name: string): Outcome {
    const entry = this.#entries.get(name)
    if (entry?.rival)
      return { state: 'conflict', message: `the device ${entry.rival} has this name: rename it, or use another name` }
    return { state: entry?.isOwned ? 'published' : 'pending' }
  }

  #query({ questions = [], answers, authorities }: Packet, nowMs: number): void {
    const [known, proposed] = [addressesByName(answers), addressesByName(authorities)]
    for (const { name, type } of questions) {
      const entry = this.#entries.get(name.toLowerCase())
      if (!entry) continue
      const probe = proposed.get(entry.name)
      if (entry.isOwned) {
        const fresh = known.get(entry.name)?.filter(({ ttl = 0 }) => ttl >= ttlSeconds / 2) ?? []
        const asked = entry.records.filter((record) => [record.type, 'ANY'].includes(type))
        if (asked.length > 0 && asked.every((record) => includes(fresh, record))) continue
        entry.dueMs = Math.min(entry.dueMs, entry.sentMs + (probe ? probeIntervalMs : pauseMs))
      } else if (probe && probe.map(keyOf).sort().join() > entry.records.map(keyOf).sort().join()) {
        entry.sent = 0
        entry.dueMs = Math.max(entry.dueMs, nowMs + pauseMs)
      }
    }
  }
}

/** Equal records are no conflict: they come from another node during a handover. */
function heard(entry: Entry, records: PacketRecord[], from: string, nowMs: number): void {
  if (!records.some((record) => record.ttl !== 0 && !includes(entry.records, record))) {
    // After a goodbye, a taken name may be free, and an owned name must be announced again (section 6.6).
    if (records.some(({ ttl }) => ttl === 0))
      entry.dueMs = Math.min(entry.dueMs, Math.max(nowMs, entry.sentMs + pauseMs))
    return
  }
  // Only a response to a probe decides, because an earlier packet may be outdated (sections 8.1 and 9).
  if (entry.sent === 0) return
  entry.rival = entry.isOwned ? undefined : from
  entry.dueMs = nowMs + (entry.isOwned ? probeIntervalMs : retryMs)
  entry.sent = 0
  entry.isOwned = false
}
