/**
 * Decides which node takes, keeps and removes which snapshots. Pure, so all nodes reach the same result from the same
 * reports.
 */
import { finalName, type StoredFile } from '../destination/destination.ts'
import { followsChange, type Marks, type StoredSnapshot, snapshotsAmong, takenMsOf } from './name.ts'
import type { SnapshotInventory } from './peer-rpc.ts'
import { retained } from './retention.ts'
import type { Schedule } from './settings.ts'

/** The node that takes a snapshot, and two others. */
export const copiesWanted = 3
export const hourMs = 3600_000

export interface PlanInput {
  /** The reports of the nodes that responded, including this one, by member number. */
  all: readonly SnapshotInventory[]
  /** A member with a lower number than this node's has no link with it. */
  lacksElder: boolean
  schedule: Schedule
  /** When the oldest member joined. */
  foundedMs: number
  nowMs: number
}

/** Drops snapshots dated in the future by a wrong clock. They would delay the next snapshot and displace valid ones. */
export function upTo(nowMs: number, snapshots: readonly StoredSnapshot[]): StoredSnapshot[] {
  return snapshots.filter(({ takenMs }) => takenMs <= nowMs + 60_000)
}

/** The snapshots that count towards `keep`. */
export function counted(nowMs: number, snapshots: readonly StoredSnapshot[]): StoredSnapshot[] {
  return upTo(nowMs, snapshots).filter((snapshot) => !followsChange(snapshot))
}

const changesKept = 3

/** Of the snapshots that followed a change, all but the newest three, and those older than every other kind. */
function outdatedChanges(nowMs: number, snapshots: readonly StoredSnapshot[]): StoredSnapshot[] {
  const oldestMs = counted(nowMs, snapshots).at(-1)?.takenMs ?? 0
  const changes = upTo(nowMs, snapshots).filter(followsChange)
  return changes.filter(({ takenMs }, rank) => rank >= changesKept || takenMs < oldestMs)
}

/** The snapshots to keep that count towards `keep`, out of those on all nodes, newest first. */
export function wanted({ all, schedule, nowMs }: PlanInput): StoredSnapshot[] {
  return retained(counted(nowMs, snapshotsAmong(all.flatMap(({ own }) => own))), schedule, nowMs)
}

/** Also those that followed a change. */
function allWanted(situation: PlanInput): StoredSnapshot[] {
  const { all, nowMs } = situation
  const changes = all.flatMap(({ own }) => own).filter(followsChange)
  const found = upTo(nowMs, snapshotsAmong([...wanted(situation), ...changes]))
  const outdated = outdatedChanges(nowMs, found)
  return found.filter((snapshot) => !outdated.includes(snapshot))
}

/**
 * Whether this node copies the snapshots to a destination that every node has. One node does, to save traffic. If it fails to,
 * the next one tries too, up to three.
 */
export function isUploader({ all }: PlanInput, self: SnapshotInventory, destination: string): boolean {
  const candidates = all.some(({ hasRoom }) => hasRoom) ? keepers(all) : all.slice(0, 1)
  const hasFailed = ({ destinations }: SnapshotInventory) =>
    destinations.some(({ address, problem }) => address === destination && problem !== undefined)
  return candidates.includes(self) && candidates.slice(0, candidates.indexOf(self)).every(hasFailed)
}

export function holdersOf(all: readonly SnapshotInventory[], name: string): string[] {
  return all.filter(({ own }) => own.some((kept) => kept.name === name)).map(({ node }) => node)
}

function keepers(all: readonly SnapshotInventory[]): SnapshotInventory[] {
  return all.filter(({ hasRoom }) => hasRoom).slice(0, copiesWanted)
}

/**
 * When the next snapshot is due. A new cluster without a destination waits up to an hour, so it has content to save.
 */
export function dueMs(situation: PlanInput): number {
  const { everyMs } = situation.schedule
  if (everyMs === undefined) return Number.POSITIVE_INFINITY
  const [newest] = wanted(situation)
  if (newest !== undefined) return newest.takenMs + everyMs
  const isAwaited = situation.all.some(({ destinations }) => destinations.length > 0)
  return situation.foundedMs + (isAwaited ? 0 : Math.min(everyMs, hourMs))
}

/**
 * How long this node waits for earlier nodes to take a snapshot that is due. It also waits for unreachable ones: after
 * a power cut each node is briefly alone, and a snapshot from each would displace all older snapshots.
 */
export function takeoverDelayMs({ all, lacksElder, schedule }: PlanInput, self: SnapshotInventory): number {
  const rank = keepers(all).indexOf(self)
  return rank < 0
    ? Number.POSITIVE_INFINITY
    : (rank + Number(lacksElder)) * Math.min(schedule.everyMs ?? hourMs, hourMs / 6)
}

/**
 * Whether a node must ask for the inventories again, which it last got at `knownMs`. A keeper asks before it acts.
 * Other nodes ask only if the announcement of a snapshot is overdue, and then rarely, because they are many.
 */
export function areInventoriesStale(situation: PlanInput, self: SnapshotInventory, knownMs: number): boolean {
  const { all, nowMs } = situation
  const ageMs = Math.abs(nowMs - knownMs)
  if (ageMs >= 48 * hourMs || (ageMs >= 60_000 && missingSnapshots(situation, self).length > 0)) return true
  if (keepers(all).includes(self)) return nowMs >= dueMs(situation)
  const lateMs = dueMs(situation) + hourMs / 2
  return nowMs >= lateMs && (knownMs < lateMs || ageMs >= 6 * hourMs)
}

/** What a node has to fetch from the others. */
export function missingSnapshots(situation: PlanInput, self: SnapshotInventory): StoredSnapshot[] {
  const isToHold = keepers(situation.all).includes(self) || (self.hasRoom && self.destinations.length > 0)
  return isToHold ? allWanted(situation).filter(({ name }) => holdersOf([self], name).length === 0) : []
}

/** The snapshots on a node that is no longer a keeper and that are older than all those that the cluster keeps. */
export function leftOver(situation: PlanInput, self: SnapshotInventory): string[] {
  if (keepers(situation.all).includes(self)) return []
  const oldestMs = wanted(situation).at(-1)?.takenMs ?? 0
  return self.own.filter(({ takenMs }) => takenMs < oldestMs).map(({ name }) => name)
}

/** The snapshots that the schedule does not retain. */
export function surplus(snapshots: readonly StoredSnapshot[], schedule: Schedule, nowMs: number): StoredSnapshot[] {
  const all = counted(nowMs, snapshots)
  const kept = retained(all, schedule, nowMs)
  return all.filter((one) => !kept.includes(one))
}

/** This cluster's files that can go whatever `keep` is: outdated snapshots of changes, and partial files older than the newest snapshot. */
export function abandoned(files: readonly StoredFile[], mark: Marks, nowMs: number): string[] {
  const newestMs = upTo(nowMs, snapshotsAmong(files, mark))[0]?.takenMs ?? 0
  const partial = files.filter(({ name }) => (takenMsOf(finalName(name) ?? '', mark) ?? newestMs) < newestMs)
  return [...partial, ...outdatedChanges(nowMs, snapshotsAmong(files, mark))].map(({ name }) => name)
}
