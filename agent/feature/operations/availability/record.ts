/** What one node has observed of addresses and workloads in the last 30 days. Pure. */
import { field, type ObjectOf } from '../../../framework/request-schema.ts'

export const windowMs = 30 * 24 * 3600_000
export const limits = { tracks: 2000, tracksPerNamespace: 500, changes: 20_000, changesPerTrack: 2000 }
/** An outage keeps its first causes, so that a crash loop does not fill the record. */
const maxCauses = 6

/** The format on disk and between nodes. Fields are only added, and an unknown `state` counts as `unknown`. */
const changeFields = {
  /** Cluster time. */
  atMs: field.number,
  /** `serving`, `down`, `idle` (not meant to serve) or `unknown`. */
  state: field.string,
  cause: field.optional(field.string),
  /** The servers whose silence is the cause. */
  silentNodes: field.optional(field.array(field.string)),
  /** The observer itself answered at the address. */
  isHolder: field.optional(field.boolean),
}

const subjectFields = {
  type: field.string,
  kind: field.string,
  namespace: field.string,
  /** Keeps a new namespace from inheriting the record of a deleted one. */
  namespaceUid: field.string,
  name: field.string,
  host: field.optional(field.string),
  address: field.optional(field.string),
  site: field.optional(field.string),
}

const trackFields = {
  id: field.string,
  /** Absent in the observer's own track. */
  subject: field.optional(field.object(subjectFields)),
  /** Earlier than the first change, if changes were dropped at a limit. */
  sinceMs: field.number,
  changes: field.array(field.object(changeFields)),
}

export type Change = ObjectOf<typeof changeFields>
export type RecordedSubject = ObjectOf<typeof subjectFields>
/** The states of one subject, in the order of time. Each lasts until the next. */
export type Track = ObjectOf<typeof trackFields>
export const parseTrack = field.object(trackFields)

/** The other tracks count only while this one is `serving`. Otherwise its cause is a `Blindness`. */
export const observerId = ''
/** `interrupted`: the agent ended without notice, at some time after this change. */
export type Blindness = 'stopped' | 'interrupted' | 'disconnected'

const hasEnded = ({ changes }: Track): boolean => !['serving', 'down'].includes(changes.at(-1)?.state ?? '')
const lastMsOf = ({ changes }: Track): number => changes.at(-1)?.atMs ?? 0
const causeKey = ({ cause, silentNodes }: Change): string => `${cause} ${silentNodes}`

export class AvailabilityRecord {
  readonly tracks = new Map<string, Track>()
  /** A subject was left out at a limit. */
  isFull = false
  #changeCount = 0

  last(id: string): Change | undefined {
    return this.tracks.get(id)?.changes.at(-1)
  }

  /** Whether `change` says something new about its track. */
  isNews(id: string, change: Change): boolean {
    const changes = this.tracks.get(id)?.changes ?? []
    const last = changes.at(-1)
    if (last === undefined) return change.state === 'serving' || change.state === 'down'
    if (last.state !== change.state || Boolean(last.isHolder) !== Boolean(change.isHolder)) return true
    if (change.state !== 'down') return last.cause !== change.cause
    const causes = new Set(changes.slice(changes.findLastIndex(({ state }) => state !== 'down') + 1).map(causeKey))
    return causes.size < maxCauses && !causes.has(causeKey(change))
  }

  /** Adds changes to a track. A change that is dated back replaces the later ones. Returns false at a limit. */
  add({ id, subject, sinceMs, changes }: Track): boolean {
    const isNew = !this.tracks.has(id)
    if (isNew && id !== observerId && !(subject && this.#makeRoom(subject))) return false
    const track = this.tracks.getOrInsert(id, { id, sinceMs, changes: [] })
    if (subject) track.subject = subject
    this.#changeCount -= track.changes.length
    for (const change of changes) {
      while (track.changes.length > 0 && lastMsOf(track) >= change.atMs) track.changes.pop()
      track.changes.push(change)
      track.sinceMs = Math.min(track.sinceMs, change.atMs)
    }
    track.changes.splice(0, track.changes.length - limits.changesPerTrack)
    this.#changeCount += track.changes.length
    while (this.#changeCount > limits.changes) this.#shortenLongest()
    return true
  }

  /** Forgets what is older than the window, and the subjects that are not to be kept. */
  prune(nowMs: number, isKept: (subject: RecordedSubject) => boolean): void {
    const startMs = nowMs - windowMs
    for (const track of this.tracks.values()) {
      if (track.subject && (!isKept(track.subject) || (hasEnded(track) && lastMsOf(track) < startMs))) {
        this.#remove(track)
        continue
      }
      const inForce = track.changes.findLastIndex(({ atMs }) => atMs <= startMs)
      this.#changeCount -= track.changes.splice(0, inForce).length
    }
  }

  #makeRoom({ namespaceUid }: RecordedSubject): boolean {
    if (this.tracks.size < limits.tracksPerNamespace) return true
    const all = [...this.tracks.values()].filter(({ subject }) => subject)
    const own = all.filter(({ subject }) => subject!.namespaceUid === namespaceUid)
    const rivals = own.length >= limits.tracksPerNamespace ? own : all.length >= limits.tracks ? all : undefined
    if (rivals === undefined) return true
    const [oldest] = rivals.filter(hasEnded).sort((a, b) => lastMsOf(a) - lastMsOf(b))
    if (oldest) this.#remove(oldest)
    else this.isFull = true
    return oldest !== undefined
  }

  /** A workload that flaps loses its own history first. */
  #shortenLongest(): void {
    const longest = this.tracks.values().reduce((a, b) => (b.changes.length > a.changes.length ? b : a))
    this.#changeCount -= longest.changes.splice(0, Math.ceil(longest.changes.length / 10)).length
  }

  #remove({ id, changes }: Track): void {
    this.tracks.delete(id)
    this.#changeCount -= changes.length
  }
}
