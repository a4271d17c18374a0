import {
  fencedAfterMs,
  leaseEndedAfterMs,
  provenSilenceMs,
  suspectAfterMs,
} from '../../../../control/object/failover-timing.ts'
import { fencePrefix } from '../../../../control/object/fencing.ts'
import type { OwnSiteLog, RecordChange } from '../../../../framework/state/site-logs.ts'
import type { Silence } from '../../failover/index.ts'
import { isLargeSite } from './exchange.ts'
import { reportsNeeded } from './lease.ts'
import { type FenceRecord, type GuardRecord, guardPrefix, isSoleVoter } from './records.ts'

type SilenceOf = (node: string) => Silence | undefined

/** What this server knows while its guard may be granting. */
export interface GrantEvidence {
  /** Below the feature level, an earlier release may have left a false `waitMs` in its record. */
  hasLevel: boolean
  /** The latest period in which the guard certainly granted that node nothing. */
  silenceOf: SilenceOf
  /** See `Contacts.quietMs`. */
  quietMs?: number | undefined
}

/** How long a report waits for each server whose turn comes earlier. */
const turnMs = 250

/** Decides when this server begins and completes the fence of a silent neighbour. Pure. */
export class Fencer {
  readonly #self: string
  /** By node: its last fence, when this server first saw it, and the latest time at which the node can have been confirmed. */
  readonly #seen = new Map<string, { id: string; atMs: number; confirmedMs: number }>()
  /** By node: since when this server has had a report for this version of its fence. */
  readonly #waiting = new Map<string, { version: number; sinceMs: number }>()

  constructor(self: string) {
    this.#self = self
  }

  /** The changes to commit now. `own` may be outdated, because each change names the version that it saw. */
  changes(own: OwnSiteLog, arpSilenceOf: SilenceOf, nowMs: number, grants?: GrantEvidence): RecordChange[] {
    const self = this.#self
    const { records, status } = own
    return records.list<GuardRecord>(guardPrefix).flatMap(({ key: guardKey, value: promise, version }) => {
      const { hosts } = promise
      const node = guardKey.slice(guardPrefix.length)
      const waitMs = grants?.hasLevel ? promise.waitMs : undefined
      const ungranted = grants ? grants.silenceOf(node) : always
      // A guard relies on grants before its record says so.
      const silence = waitMs ? ungranted : overlap(arpSilenceOf(node), ungranted)
      if (!silence || !Object.hasOwn(hosts, self) || isSoleVoter(status, node)) return []
      const key = fencePrefix + node
      const [fence, seen] = [records.get<FenceRecord>(key), this.#seen.get(node)]
      const write = (value: FenceRecord): RecordChange[] => [{ key, version: fence?.version ?? 0, value }]
      if (!fence) {
        const heardMs = Math.max(silence.fromMs, waitMs ? (own.heardAtMs?.(node) ?? nowMs) : -Infinity)
        if (waitMs && silence.toMs - Math.max(heardMs, grants?.quietMs ?? heardMs) < suspectAfterMs) return []
        // A server that only this one cannot hear lifts each fence at once, and each write wears the disks.
        if (seen && seen.atMs >= heardMs && nowMs - seen.atMs < fencedAfterMs) return []
        return write({ id: `${self}/${version}/${nowMs}`, reporters: [], isComplete: false })
      }
      const { id, isComplete, leaseEnded, reporters, leaseReporters = [] } = fence.value
      if (seen?.id !== id)
        this.#seen.set(node, { id, atMs: nowMs, confirmedMs: waitMs ? this.#lastConfirmationMs(own, nowMs) : nowMs })
      if (isComplete) return []
      const sinceMs = Math.max(this.#seen.get(node)!.confirmedMs, silence.fromMs)
      const provenMs = silence.toMs - sinceMs
      // After a takeover, nobody is left to agree.
      const needed = status.fork > 0 && isSoleVoter(status, self) ? 1 : reportsNeeded(hosts)
      const next = { ...fence.value }
      if (waitMs && provenMs >= leaseEndedAfterMs && !leaseEnded) {
        next.leaseReporters = [...new Set([...leaseReporters, self])]
        next.leaseEnded = next.leaseReporters.length >= needed
      }
      if (waitMs ? provenMs >= waitMs : nowMs - sinceMs >= fencedAfterMs && provenMs >= provenSilenceMs) {
        next.reporters = [...new Set([...reporters, self])]
        next.isComplete = next.reporters.length >= needed
      }
      if (Bun.deepEquals(next, fence.value)) return []
      if (!isLargeSite(hosts)) return write(next)
      const unfenced = Object.keys(hosts).filter((name) => !records.get(fencePrefix + name))
      const place = placeOf(self, unfenced, next.reporters.length > reporters.length ? reporters : leaseReporters)
      return this.#waitedMs(node, fence.version, nowMs) >= place * turnMs ? write(next) : []
    })
  }

  #waitedMs(node: string, version: number, nowMs: number): number {
    if (this.#waiting.get(node)?.version !== version) this.#waiting.set(node, { version, sinceMs: nowMs })
    return nowMs - this.#waiting.get(node)!.sinceMs
  }

  /**
   * No confirmation succeeds after the fence, and in a pair none without a message to this server. If the vote came late, as after an
   * outage of the switch, the partner gets the whole wait to reconnect.
   */
  #lastConfirmationMs(own: OwnSiteLog, nowMs: number): number {
    const heardMs = own.heardAtMs?.() ?? nowMs
    return isSoleVoter(own.status, this.#self) && nowMs - heardMs < leaseEndedAfterMs ? heardMs : nowMs
  }
}

/**
 * How many servers report before this one. They take turns by name, from the last reporter on. Of concurrent reports only one is
 * accepted, so without turns a fence would take a number of writes that grows with the square of the site.
 */
function placeOf(self: string, hosts: string[], reporters: string[]): number {
  const last = reporters.at(-1) ?? ''
  const waiting = hosts.filter((name) => !reporters.includes(name)).sort()
  return [...waiting.filter((name) => name > last), ...waiting.filter((name) => name < last)].indexOf(self)
}

const always: Silence = { fromMs: -Infinity, toMs: Infinity }

const overlap = (one: Silence | undefined, other: Silence | undefined): Silence | undefined =>
  one && other && { fromMs: Math.max(one.fromMs, other.fromMs), toMs: Math.min(one.toMs, other.toMs) }
