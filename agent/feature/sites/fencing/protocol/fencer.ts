import { fencedAfterMs, provenSilenceMs } from '../../../../control/object/failover-timing.ts'
import { fencePrefix } from '../../../../control/object/fencing.ts'
import type { OwnSiteLog, RecordChange } from '../../../../framework/state/site-logs.ts'
import type { Silence } from '../../failover/index.ts'
import { reportsNeeded } from './lease.ts'
import { type FenceRecord, type GuardRecord, guardPrefix, isSoleVoter } from './records.ts'

/** Decides when this server begins and completes the fence of a silent neighbour. Pure. */
export class Fencer {
  readonly #self: string
  /** By node: its last fence, and when this server first saw it. */
  readonly #seen = new Map<string, { id: string; atMs: number }>()

  constructor(self: string) {
    this.#self = self
  }

  /** The changes to commit now. `own` may be outdated, because each change names the version that it saw. */
  changes(own: OwnSiteLog, silenceOf: (node: string) => Silence | undefined, nowMs: number): RecordChange[] {
    const self = this.#self
    const { records, status } = own
    return records.list<GuardRecord>(guardPrefix).flatMap(({ key: guardKey, value: { hosts }, version }) => {
      const node = guardKey.slice(guardPrefix.length)
      const silence = silenceOf(node)
      if (!silence || !Object.hasOwn(hosts, self) || isSoleVoter(status, node)) return []
      const key = fencePrefix + node
      const [fence, seen] = [records.get<FenceRecord>(key), this.#seen.get(node)]
      const write = (value: FenceRecord): RecordChange[] => [{ key, version: fence?.version ?? 0, value }]
      if (!fence) {
        // A server that only this one cannot hear lifts each fence at once, and each write wears the disks.
        if (seen && seen.atMs >= silence.fromMs && nowMs - seen.atMs < fencedAfterMs) return []
        return write({ id: `${self}/${version}/${nowMs}`, reporters: [], isComplete: false })
      }
      const { id, isComplete } = fence.value
      if (seen?.id !== id) this.#seen.set(node, { id, atMs: nowMs })
      const sinceMs = Math.max(this.#seen.get(node)!.atMs, silence.fromMs)
      if (isComplete || nowMs - sinceMs < fencedAfterMs || silence.toMs - sinceMs < provenSilenceMs) return []
      const reporters = [...new Set([...fence.value.reporters, self])]
      // After a takeover, nobody is left to agree.
      const hasTakenOver = status.fork > 0 && isSoleVoter(status, self)
      const next = { id, reporters, isComplete: hasTakenOver || reporters.length >= reportsNeeded(hosts) }
      return Bun.deepEquals(next, fence.value) ? [] : write(next)
    })
  }
}
