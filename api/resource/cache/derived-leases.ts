import type { Entry, Precondition, Revision, StoreEvent } from '../../../mesh/store/store.ts'
import { derivedRenewalAnnotation } from '../../object/node-lease.ts'
import { microTimestamp } from '../../object/time.ts'
import { decodeLiveness, type LivenessRecord, livenessKey, nodeLeasePrefix, type Renewal } from './liveness-record.ts'

type Version = Pick<Entry, 'value' | 'revision'>
type KeyedVersion = Version & { key: string }

/** A stored Lease that the liveness record renews. */
interface RenewedLease {
  stored: Version
  /** What clients see: `stored`, or a later renewal of it. */
  served: Version
  renewedMs: number
  /** The stored bytes before and after the text of `spec.renewTime`. */
  head: Buffer
  tail: Buffer
}

const renewTimeMark = '"renewTime":"'

/**
 * Derives Node Leases from the stored Leases and the liveness record. Pure: what is served depends only on these two,
 * so it is the same on every node and after a restart. A renewal applies if it is later in the log than the stored
 * Lease. It gives the Lease its revision and its time, unless the stored `renewTime` is later.
 */
export class DerivedLeases {
  readonly #leases = new Map<string, RenewedLease>()
  #record: LivenessRecord | undefined

  /** Starts from a listing of the store. Entries other than Node Leases and the record are ignored. */
  constructor(entries: readonly KeyedVersion[] = []) {
    const record = entries.find(({ key }) => key === livenessKey)
    this.#record = record && decodeLiveness(record.value, record.revision)
    for (const entry of entries) if (entry.key.startsWith(nodeLeasePrefix)) this.#store(entry.key, entry)
  }

  /** Starts from the state before `events`, given the listing after them. */
  static before(entries: readonly KeyedVersion[], events: readonly StoreEvent[]): DerivedLeases {
    const versions = new Map(entries.filter(isRelevant).map((entry) => [entry.key, entry]))
    for (const { key, previous, previousRevision } of events.filter(isRelevant).reverse()) {
      if (previous === null) versions.delete(key)
      else versions.set(key, { key, value: previous, revision: previousRevision })
    }
    return new DerivedLeases([...versions.values()])
  }

  get record(): LivenessRecord | undefined {
    return this.#record
  }

  /** Whether renewals are paused, and the last one included this node. */
  isPausedFor(name: string): boolean {
    return this.#record?.remaining === 0 && !this.#record.silent.has(name)
  }

  /** The revision of the liveness record, or 0 if there is none. */
  get recordRevision(): Revision {
    return this.#record?.revision ?? 0
  }

  /** The names of the Leases that the record renews. */
  get names(): string[] {
    return [...this.#leases.keys()].map(nameOf)
  }

  /** The entry as clients see it. */
  served(entry: KeyedVersion): Version {
    return this.#leases.get(entry.key)?.served ?? entry
  }

  /** The newest renewal of this node's Lease by a record. */
  renewalOf(name: string): Renewal {
    const { timeMs = 0, revision = 0 } = this.#record?.silent.get(name) ?? this.#record ?? {}
    return { timeMs, revision }
  }

  /**
   * The preconditions under which a Lease is still as served; undefined if the record does not renew this key. They
   * include the record, because a write that overtook a renewal would set `renewTime` back.
   */
  preconditionsOf(key: string): Precondition[] | undefined {
    const lease = this.#leases.get(key)
    if (!lease) return undefined
    return [
      { key, revision: lease.stored.revision },
      { key: livenessKey, revision: this.recordRevision },
    ]
  }

  /** Applies the store's events and returns those that clients see: a record adds an event for each renewed Lease. */
  apply(events: StoreEvent[]): StoreEvent[] {
    if (!events.some(isRelevant)) return events
    return events.flatMap((event) => {
      if (!isRelevant(event)) return event
      return event.key === livenessKey ? [event, ...this.#renew(event)] : this.#change(event)
    })
  }

  #change(event: StoreEvent): StoreEvent {
    const { key, value, revision } = event
    const before = this.#leases.get(key)?.served
    this.#leases.delete(key)
    if (value !== null) this.#store(key, { value, revision })
    return before ? { ...event, previous: before.value, previousRevision: before.revision } : event
  }

  #renew(event: StoreEvent): StoreEvent[] {
    this.#record = event.value === null ? undefined : decodeLiveness(event.value, event.revision)
    const events: StoreEvent[] = []
    // Sorted, so that the order of events does not depend on when this node started.
    for (const key of [...this.#leases.keys()].sort()) {
      const lease = this.#leases.get(key)!
      const before = lease.served
      if (this.renewalOf(nameOf(key)).revision <= before.revision) continue
      this.#derive(key, lease)
      events.push({ ...event, key, ...lease.served, previous: before.value, previousRevision: before.revision })
    }
    return events
  }

  #store(key: string, { value, revision }: Version): void {
    const bytes = Buffer.from(value)
    if (!bytes.includes(derivedRenewalAnnotation)) return
    const { metadata, spec } = JSON.parse(bytes.toString())
    const renewedMs = Date.parse(spec?.renewTime)
    if (metadata.annotations?.[derivedRenewalAnnotation] !== 'true' || Number.isNaN(renewedMs)) return
    // `spec` is stored last, and quotes inside strings are escaped.
    const start = bytes.lastIndexOf(renewTimeMark) + renewTimeMark.length
    const [head, tail] = [bytes.subarray(0, start), bytes.subarray(bytes.indexOf('"', start))]
    const stored = { value, revision }
    const lease = { stored, served: stored, renewedMs, head, tail }
    this.#leases.set(key, lease)
    this.#derive(key, lease)
  }

  #derive(key: string, lease: RenewedLease): void {
    const { timeMs, revision } = this.renewalOf(nameOf(key))
    const { stored, renewedMs, head, tail } = lease
    if (revision <= stored.revision) return
    const value = timeMs > renewedMs ? Buffer.concat([head, Buffer.from(microTimestamp(timeMs)), tail]) : stored.value
    lease.served = { value, revision }
  }
}

const isRelevant = ({ key }: { key: string }): boolean => key === livenessKey || key.startsWith(nodeLeasePrefix)
const nameOf = (key: string): string => key.slice(nodeLeasePrefix.length)
