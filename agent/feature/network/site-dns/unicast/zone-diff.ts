import { parseAddress } from '../../../../network/address/address.ts'
import {
  addition,
  type DnsRecord,
  deletion,
  exactly,
  types,
  type Update,
  wireName,
} from '../../../../network/dns-update/messages.ts'
import type { WantedName } from '../plan/plan.ts'
import type { Outcome } from '../shared/report.ts'
import { digestOf, type ManagedType, managedTypes, ownershipIn, type TxtRegistry } from './txt-registry.ts'

/** The records of one name and type, with the TXT records at the name of their ownership record. */
interface RecordSet {
  type: ManagedType
  records: DnsRecord[]
  markerName: string
  texts: DnsRecord[]
  /** The ownership record, if it has our owner ID. */
  marker?: DnsRecord
  digest?: string
}

const isEdited = ({ digest, records }: RecordSet) =>
  digest !== undefined && records.length > 0 && digest !== digestOf(records)
const fitsDns = (name: string) => name.length <= 253 && name.split('.').every(({ length }) => length <= 63)
const fingerprint = (records: DnsRecord[]) =>
  records
    .map((record) => addition(record).toString('hex'))
    .sort()
    .join()

/**
 * Computes updates from a copy of the zone. Each update has the records that it was computed from as its prerequisites, and
 * deletes records by value. An outdated copy therefore leads to a refused update, never to a lost record. Pure.
 */
export class ZoneDiff {
  /** The names that have an ownership record that Skein wrote with this owner ID. */
  readonly ownedNames: ReadonlySet<string>
  readonly #byName: Map<string, DnsRecord[]>
  readonly #registry: TxtRegistry

  constructor(records: readonly DnsRecord[], registry: TxtRegistry) {
    this.#byName = Map.groupBy(records, ({ name }) => name)
    this.#registry = registry
    const names = records
      .filter((record) => ownershipIn(record).digest)
      .flatMap(({ name }) => registry.namesMarkedBy(name))
    this.ownedNames = new Set(names.filter((name) => this.#sets(name).some(({ digest }) => digest)))
  }

  /** The update that publishes the name, or the outcome if none is needed or possible. */
  publish({ name, resource, targets, ttl }: WantedName): Update | Outcome {
    const wanted = targets.map((target): DnsRecord => {
      const address = parseAddress(target)
      if (!address) return { name, ttl, type: types.CNAME, data: wireName(target) }
      return { name, ttl, type: address.length === 4 ? types.A : types.AAAA, data: Buffer.from(address) }
    })
    const isAlias = wanted[0]!.type === types.CNAME
    const sets = this.#sets(name)
    if (!sets.every(({ markerName }) => fitsDns(markerName)))
      return { state: 'refused', message: 'the name is too long for the prefix of its ownership record: shorten it' }
    if (isAlias && this.#registry.namesMarkedBy(name).length > 0)
      return { state: 'refused', message: "a CNAME would block another name's ownership record: use another name" }
    const message = this.#conflict(name, sets, isAlias)
    if (message) return { state: 'conflict', message }
    const before = sets.flatMap(({ marker, records }) => (marker ? [marker, ...records] : []))
    const after = managedTypes.flatMap((type) => {
      const records = wanted.filter((record) => record.type === types[type])
      return records.length > 0 ? [this.#registry.marker(type, resource, records), ...records] : []
    })
    if (fingerprint(before) === fingerprint(after)) return { state: 'published' }
    const unused = isAlias && !this.#byName.has(name) ? exactly(name, types.ANY, []) : []
    return {
      prerequisites: [...unused, ...prerequisitesOf(name, sets)],
      changes: [...before.map(deletion), ...after.map(addition)],
    }
  }

  /** Records that somebody has edited stay, and only lose their ownership record. */
  withdraw(name: string): Update {
    const sets = this.#sets(name).filter(({ digest }) => digest)
    const records = sets.flatMap((set) => [set.marker!, ...(isEdited(set) ? [] : set.records)])
    return { prerequisites: prerequisitesOf(name, sets), changes: records.map(deletion) }
  }

  #conflict(name: string, sets: RecordSet[], isAlias: boolean): string | undefined {
    for (let above = name; above.length > this.#registry.zone.length; above = above.slice(above.indexOf('.') + 1)) {
      if ([types.NS, types.DNAME].some((type) => this.#at(above, type).length > 0))
        return `${above} is delegated to another zone: add that zone`
    }
    // Early releases of ExternalDNS put the ownership record at the name itself.
    const owners = [...sets.flatMap(({ texts }) => texts), ...this.#at(name, types.TXT)].filter(
      (text) => text.name !== name || this.#registry.namesMarkedBy(name).length === 0,
    )
    const other = owners.flatMap((text) => ownershipIn(text).owner ?? []).find((one) => one !== this.#registry.owner)
    if (other !== undefined)
      return `another site, cluster or ExternalDNS owns it: use another name or, if that owner is gone, remove the zone and add it with --owner-id ${other.slice(0, 100).replace(/[^\w./:-]/g, '?')}`
    for (const set of sets) {
      const { type, records, marker, markerName, texts } = set
      if (!marker && records.length > 0)
        return `the zone has a record of type ${type} that Skein did not create: delete it, or use another name`
      if (isEdited(set))
        return `somebody else has changed its ${type} records: delete them to let Skein manage the name again`
      if (texts.some((text) => text !== marker) || this.#at(markerName, types.CNAME).length > 0)
        return `${markerName} is in use, but is needed for the ownership record: use another name`
    }
    const others = this.#byName.get(name)?.some(({ type }) => !replaceableTypes.includes(type))
    return isAlias && others
      ? 'a CNAME cannot exist beside the other records of this name: use an address as the target'
      : undefined
  }

  #sets(name: string): RecordSet[] {
    return managedTypes.map((type) => {
      const markerName = this.#registry.markerName(name, type)
      const texts = this.#at(markerName, types.TXT)
      const marker = texts.find((text) => ownershipIn(text).owner === this.#registry.owner)
      return {
        type,
        records: this.#at(name, types[type]),
        markerName,
        texts,
        marker,
        digest: marker && ownershipIn(marker).digest,
      }
    })
  }

  #at(name: string, type: number): DnsRecord[] {
    return this.#byName.get(name)?.filter((record) => record.type === type) ?? []
  }
}

/** The server itself maintains the records of DNSSEC. */
const replaceableTypes = [types.A, types.AAAA, types.CNAME, types.RRSIG, types.NSEC]

const prerequisitesOf = (name: string, sets: RecordSet[]): Buffer[] =>
  sets.flatMap(({ type, records, markerName, texts }) => [
    ...exactly(name, types[type], records),
    ...exactly(markerName, types.TXT, texts),
    // The server would silently drop a TXT record beside a CNAME.
    ...exactly(markerName, types.CNAME, []),
  ])
