/** Who takes, keeps and removes which snapshots. Pure: each node works it out from what all tell, and they come to the same. */
import { finalName, type StoredFile } from '../destination/destination.ts'
import { type StoredSnapshot, snapshotsAmong, takenMsOf } from './name.ts'
import type { Holdings } from './peer-rpc.ts'
import type { Schedule } from './settings.ts'

/** The node that takes a snapshot, and two others. */
export const copiesWanted = 3
export const hourMs = 3600_000

export interface PlanInput {
  /** Of the nodes that answer, this one among them, by their numbers. */
  all: readonly Holdings[]
  /** A member with a lower number than this node's has no link with it. */
  lacksElder: boolean
  schedule: Schedule
  /** When the oldest member joined. */
  foundedMs: number
  nowMs: number
}

/** Without those that a clock which was ahead has dated: they would hold up the next, and push the true ones out. */
export function upTo(nowMs: number, snapshots: readonly StoredSnapshot[]): StoredSnapshot[] {
  return snapshots.filter(({ takenMs }) => takenMs <= nowMs + 60_000)
}

/** What is to be kept of all that the nodes have, newest first. */
export function wanted({ all, schedule, nowMs }: PlanInput): StoredSnapshot[] {
  return upTo(nowMs, snapshotsAmong(all.flatMap(({ own }) => own))).slice(0, schedule.keep)
}

export function holdersOf(all: readonly Holdings[], name: string): string[] {
  return all.filter(({ own }) => own.some((kept) => kept.name === name)).map(({ node }) => node)
}

function keepers(all: readonly Holdings[]): Holdings[] {
  return all.filter(({ hasRoom }) => hasRoom).slice(0, copiesWanted)
}

/** When the cluster's next one is due. A new cluster is given an hour to get something in it, unless a destination waits. */
export function dueMs(situation: PlanInput): number {
  const { everyMs } = situation.schedule
  if (everyMs === undefined) return Number.POSITIVE_INFINITY
  const [newest] = wanted(situation)
  if (newest !== undefined) return newest.takenMs + everyMs
  const isAwaited = situation.all.some(({ destinations }) => destinations.length > 0)
  return situation.foundedMs + (isAwaited ? 0 : Math.min(everyMs, hourMs))
}

/**
 * How long a node lets those before it try, once a snapshot is due. Also those that it does not see: after a power cut each node is
 * alone for a moment, and a snapshot by each would push all older ones out.
 */
export function deferenceMs({ all, lacksElder, schedule }: PlanInput, self: Holdings): number {
  const rank = keepers(all).indexOf(self)
  return rank < 0
    ? Number.POSITIVE_INFINITY
    : (rank + Number(lacksElder)) * Math.min(schedule.everyMs ?? hourMs, hourMs / 6)
}

/** What a node has to fetch from the others. */
export function missingSnapshots(situation: PlanInput, self: Holdings): StoredSnapshot[] {
  const isToHold = keepers(situation.all).includes(self) || (self.hasRoom && self.destinations.length > 0)
  return isToHold ? wanted(situation).filter(({ name }) => holdersOf([self], name).length === 0) : []
}

/** What a node that keeps none any more has left from then, and the cluster has enough newer ones of. */
export function leftOver(situation: PlanInput, self: Holdings): string[] {
  if (keepers(situation.all).includes(self)) return []
  const oldestMs = wanted(situation).at(-1)?.takenMs ?? 0
  return self.own.filter(({ takenMs }) => takenMs < oldestMs).map(({ name }) => name)
}

/** This cluster's snapshots in a folder or bucket that have `keep` newer ones beside them. Nothing else there is ours. */
export function surplus(files: readonly StoredFile[], mark: string, keep: number, nowMs: number): string[] {
  return upTo(nowMs, snapshotsAmong(files, mark))
    .slice(keep)
    .map(({ name }) => name)
}

/** This cluster's files that were left half written before the newest snapshot. */
export function abandoned(files: readonly StoredFile[], mark: string, nowMs: number): string[] {
  const newestMs = upTo(nowMs, snapshotsAmong(files, mark))[0]?.takenMs ?? 0
  const partial = files.filter(({ name }) => (takenMsOf(finalName(name) ?? '', mark) ?? newestMs) < newestMs)
  return partial.map(({ name }) => name)
}
