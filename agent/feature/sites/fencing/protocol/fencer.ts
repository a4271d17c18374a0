import { fencedAfterMs, suspectAfterMs } from '../../../../control/object/failover-timing.ts'
import { fencePrefix } from '../../../../control/object/fencing.ts'
import type { OwnSiteLog, RecordChange, SiteRecord } from '../../../../framework/state/site-logs.ts'
import type { Silence } from '../../failover/index.ts'
import type { Evidence, GrantEvidence, Mode, SilenceOf } from './contract.ts'
import { isLargeSite } from './exchange.ts'
import { reportsNeeded } from './lease.ts'
import { modeOf } from './mode.ts'
import { type FenceRecord, type GuardRecord, guardPrefix, isSoleVoter } from './records.ts'

/** How long a report waits for each server whose turn comes earlier. */
const turnMs = 250

interface SeenFence {
  id: string
  /** When this server first saw it. */
  atMs: number
  /** The latest time at which the node can have been confirmed. */
  confirmedMs: number
  /** The same, once all other servers have listed themselves in `unheardBy`. Only the first stage uses it. */
  unheardMs?: number
}

/** Decides when this server begins and completes the fence of a silent neighbour. Pure. */
export class Fencer {
  readonly #self: string
  /** By node: its last fence. */
  readonly #seen = new Map<string, SeenFence>()
  /** By node: since when this server has had a report for this version of its fence. */
  readonly #waiting = new Map<string, { version: number; sinceMs: number }>()

  constructor(self: string) {
    this.#self = self
  }

  /** The changes to commit now. `own` may be outdated, because each change names the version that it saw. */
  changes(own: OwnSiteLog, arpSilenceOf: SilenceOf, nowMs: number, grants: GrantEvidence | undefined): RecordChange[] {
    const self = this.#self
    return own.records.list<GuardRecord>(guardPrefix).flatMap(({ key: guardKey, value: promise, version }) => {
      const node = guardKey.slice(guardPrefix.length)
      const evidence: Evidence = { self, node, own, arpSilenceOf, grants, nowMs }
      const mode = modeOf(promise)
      const silence = mode.silenceOf(evidence)
      if (!silence || !Object.hasOwn(promise.hosts, self) || isSoleVoter(own.status, node)) return []
      const key = fencePrefix + node
      const fence = own.records.get<FenceRecord>(key)
      if (fence) {
        const value = this.#withReport(fence, promise, mode, silence, evidence)
        return value ? [{ key, version: fence.version, value }] : []
      }
      const heardMs = mode.suspectedSinceMs(silence, evidence)
      if (heardMs === undefined) return []
      // A server that only this server cannot hear lifts each fence at once, and each write wears the disks.
      const seen = this.#seen.get(node)
      if (seen && seen.atMs >= heardMs && nowMs - seen.atMs < fencedAfterMs) return []
      return [{ key, version: 0, value: { id: `${self}/${version}/${nowMs}`, reporters: [], isComplete: false } }]
    })
  }

  /** The fence with this server's report. Undefined if this server has nothing new to report, or must wait for its turn. */
  #withReport(
    fence: SiteRecord<FenceRecord>,
    promise: GuardRecord,
    mode: Mode,
    silence: Silence,
    evidence: Evidence,
  ): FenceRecord | undefined {
    const { self, node, own, nowMs } = evidence
    const { id, isComplete, leaseEnded, reporters, leaseReporters = [] } = fence.value
    if (this.#seen.get(node)?.id !== id)
      this.#seen.set(node, { id, atMs: nowMs, confirmedMs: mode.lastConfirmationMs(evidence) })
    if (isComplete) return undefined
    const sinceMs = Math.max(this.#seen.get(node)!.confirmedMs, silence.fromMs)
    const proven = mode.stagesAfter(silence.toMs - sinceMs, nowMs - sinceMs, promise)
    // After a takeover, no other server is left to agree.
    const needed = own.status.fork > 0 && isSoleVoter(own.status, self) ? 1 : reportsNeeded(promise.hosts)
    const next = { ...fence.value }
    if (!leaseEnded && mode.name === 'grants') {
      if (isUnheard(fence.value, promise, evidence)) next.unheardBy = [...(next.unheardBy ?? []), self]
      const provenMs = silence.toMs - Math.max(silence.fromMs, this.#unheardMs(fence.value, promise, evidence))
      proven.leaseEnded ||= mode.stagesAfter(provenMs, provenMs, promise).leaseEnded
    }
    if (proven.leaseEnded && !leaseEnded) {
      next.leaseReporters = [...new Set([...leaseReporters, self])]
      next.leaseEnded = next.leaseReporters.length >= needed
    }
    if (proven.isComplete) {
      next.reporters = [...new Set([...reporters, self])]
      next.isComplete = next.reporters.length >= needed
    }
    if (Bun.deepEquals(next, fence.value)) return undefined
    if (!isLargeSite(promise.hosts)) return next
    const unfenced = Object.keys(promise.hosts).filter((name) => !own.records.get(fencePrefix + name))
    const place = placeOf(self, unfenced, next.reporters.length > reporters.length ? reporters : leaseReporters)
    return this.#waitedMs(node, fence.version, nowMs) >= place * turnMs ? next : undefined
  }

  /** A confirmation needs a message to another voter. If no server has had one lately, the wait need not start at the fence. */
  #unheardMs({ unheardBy = [] }: FenceRecord, { hosts }: GuardRecord, { node, own, nowMs }: Evidence): number {
    const seen = this.#seen.get(node)!
    if ([...Object.keys(hosts), ...own.status.voters].every((name) => name === node || unheardBy.includes(name)))
      seen.unheardMs ??= nowMs - suspectAfterMs
    return seen.unheardMs ?? Infinity
  }

  #waitedMs(node: string, version: number, nowMs: number): number {
    if (this.#waiting.get(node)?.version !== version) this.#waiting.set(node, { version, sinceMs: nowMs })
    return nowMs - this.#waiting.get(node)!.sinceMs
  }
}

/** Whether this server adds itself to `unheardBy`. A pair has a better bound, and a large site would need too many writes. */
function isUnheard(
  { unheardBy = [] }: FenceRecord,
  { hosts }: GuardRecord,
  { self, node, own, nowMs }: Evidence,
): boolean {
  if (Object.keys(hosts).length < 2 || isLargeSite(hosts) || unheardBy.includes(self)) return false
  return nowMs - (own.heardAtMs?.(node) ?? nowMs) >= suspectAfterMs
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
