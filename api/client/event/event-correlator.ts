import { timestamp } from '../../object/time.ts'
import type { Event } from '../../schema/generated/types/core-v1.ts'
import type { EventInput } from './event-sink.ts'
import { hashOf, NumberRows } from './number-rows.ts'

/** Source of all figures: k8s.io/client-go/tools/record/events_cache.go. */
const maxKept = 4096
const burst = 25
/** One event a source and object each 5 minutes, after the burst. */
const refillMs = 300_000
/** More similar events than this within the interval become one. */
const maxSimilar = 10
const similarIntervalMs = 600_000
const combined = '(combined from similar events): '

export interface EventWrite {
  kind: 'create' | 'update'
  event: Event
  /** By these it is known again. */
  key: string
  serial: number
}

/** How often an event was said, and when first. */
interface Said {
  count: number
  firstMs: number
  /** Tells apart the names of one millisecond. */
  serial: number
}

/**
 * Makes one Event with a count of the same thing said again, one of many similar ones, and nothing at all of a source
 * that cannot stop. Pure: time comes in.
 */
export class EventCorrelator {
  /** What `Said` has, in its order. */
  readonly #events = new NumberRows(maxKept, 3)
  /** How much of the burst is used, and when that was. */
  readonly #buckets = new NumberRows(maxKept, 2)
  /** When the last came, how many messages differ, and their hashes. */
  readonly #similar = new NumberRows(maxKept, 2 + maxSimilar)
  #serial = 0

  /** What to write, or undefined when the source said too much. */
  correlate(happening: EventInput, nowMs: number): EventWrite | undefined {
    const { object, component, host = '', type, reason, fieldPath = '' } = happening
    const { namespace = '', name, uid } = object.metadata ?? {}
    const source = `${component}/${host}/${object.kind}/${namespace}/${name}/${uid}`
    const similarKey = `${source}/${type}/${reason}`
    const isCombined = this.#isCombined(similarKey, happening.message, nowMs)
    const message = isCombined ? combined + happening.message : happening.message
    if (!this.#takeToken(source, nowMs)) return undefined
    const key = isCombined ? similarKey : `${similarKey}/${fieldPath}/${message}`
    const row = this.#events.of(key)
    if (row[0] === 0) row.set([0, nowMs, this.#serial++ % 1_000_000])
    const said = { count: ++row[0]!, firstMs: row[1]!, serial: row[2]! }
    const event = eventOf(happening, message, said, nowMs)
    return { kind: said.count > 1 ? 'update' : 'create', event, key, serial: said.serial }
  }

  /** The server no longer has the event: the next of its kind is a new one. */
  forget({ key, serial }: EventWrite): void {
    const row = this.#events.of(key)
    if (row[2] === serial) row.fill(0)
  }

  #isCombined(key: string, message: string, nowMs: number): boolean {
    const row = this.#similar.of(key)
    let count = nowMs - row[0]! > similarIntervalMs ? 0 : row[1]!
    const hash = hashOf(message)
    if (count < maxSimilar && !row.subarray(2, 2 + count).includes(hash)) row[2 + count++] = hash
    row.set([nowMs, count])
    return count >= maxSimilar
  }

  #takeToken(source: string, nowMs: number): boolean {
    const row = this.#buckets.of(source)
    const used = Math.max(0, row[0]! - Math.max(0, nowMs - row[1]!) / refillMs)
    const isAllowed = used <= burst - 1
    row.set([isAllowed ? used + 1 : used, nowMs])
    return isAllowed
  }
}

function eventOf(
  { object, fieldPath, type, reason, component, host }: EventInput,
  message: string,
  { count, firstMs, serial }: Said,
  nowMs: number,
): Event {
  const { namespace, name, uid, resourceVersion } = object.metadata ?? {}
  // Upstream's is the time in nanoseconds.
  const suffix = (BigInt(Math.floor(firstMs)) * 1_000_000n + BigInt(serial)).toString(16)
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: `${name}.${suffix}`, namespace: namespace || 'default' },
    involvedObject: {
      apiVersion: object.apiVersion,
      kind: object.kind,
      namespace: namespace || undefined,
      name,
      uid,
      resourceVersion,
      fieldPath,
    },
    type,
    reason,
    message: message.length > 1024 ? `${message.slice(0, 1021)}...` : message,
    source: { component, host },
    reportingComponent: component,
    reportingInstance: host,
    firstTimestamp: timestamp(firstMs),
    lastTimestamp: timestamp(nowMs),
    count,
  }
}
