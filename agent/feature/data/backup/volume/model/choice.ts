/** Which backups are kept, and which one a restore takes. Pure. */
import { periodic, replaceable, retained } from '../../scheduled/retention.ts'
import type { Schedule } from '../../scheduled/settings.ts'
import type { BackupRecord, LocalVolume } from '../../shared/volume.ts'
import { isAmong, isInFuture, newestFirst, parentsOf, ranksOf, shortId, tipsOf, uidOf } from './ancestry.ts'
import { type Backup, type Findings, type LocatedBackup, type Origin, splitKeyId } from './backup.ts'

const isGood = ({ consistency, damage }: Backup): boolean => consistency !== 'inconsistent' && damage !== 'certain'

/**
 * The backups beyond `keep`, oldest first. Unless `keep` is 0, the newest backup that is whole and not inconsistent stays too.
 * A backup whose only place in the order is a date in the future does not count.
 */
export function surplusBackups(backups: readonly Backup[], keep: number, nowMs: number): Backup[] {
  if (keep === 0) return [...backups]
  const parents = parentsOf(backups)
  const ordered = newestFirst(backups).filter((one) => one.lineage || isAmong(one, parents) || !isInFuture(one, nowMs))
  const lastGood = ordered.find(isGood)
  return ordered
    .slice(keep)
    .filter((backup) => backup !== lastGood)
    .reverse()
}

const isSameWriter = (a: Origin = {}, b: Origin = {}): boolean => a.node === b.node && a.epoch === b.epoch

type Place = Pick<LocalVolume, 'repository' | 'node' | 'replicated'>

/** Whether the backup was made from this PV, on the node and in the epoch that it has now. */
export const isOfPresentWriter = (backup: LocatedBackup, { repository, node, replicated }: Place): boolean =>
  splitKeyId(backup.repository).volume === repository && isSameWriter(backup.origin, { node, epoch: replicated?.epoch })

/** For each volume, in addition to the schedule's `keep`. */
export const keptTenantBackups = 3

/**
 * What the newest backup replaces. As with snapshots, that is at most one backup of each kind, even if a restore has brought back
 * a smaller `keep`. A requested backup never replaces an automatic one, and expires with the next newer one of those.
 * Backups without quorum have replaced none, so their node's next backup does that for them.
 */
export function replacedBackups(backups: readonly Backup[], schedule: Schedule, nowMs: number): Backup[] {
  const ordered = newestFirst(backups)
  for (const [kind, keep] of [
    ['isByTenant', keptTenantBackups],
    ['isByHand', schedule.keep],
  ] as const) {
    const ofKind = backups.filter((one) => one[kind])
    if (ordered[0]?.[kind]) return surplusBackups(ofKind, keep, nowMs).slice(0, 1)
  }
  const automatic = ordered.filter(({ isByTenant, isByHand }) => !isByTenant && !isByHand)
  const [newest, ...earlier] = automatic
  const owed = earlier.findIndex(({ origin }) => !origin?.isUnconfirmed || !isSameWriter(origin, newest?.origin))
  const count = newest?.origin?.isUnconfirmed ? 1 : 1 + (owed < 0 ? earlier.length : owed)
  // These also follow each cluster backup that is taken by hand.
  const dated = automatic.map((backup) => ({ backup, takenMs: Date.parse(backup.time) }))
  const [surplus, kept] = [surplusBackups(automatic, schedule.keep, nowMs), retained(dated, schedule, nowMs)]
  const left = new Set(dated.filter((one) => surplus.includes(one.backup) && !kept.includes(one)))
  const periodicOnes = periodic(dated, schedule.everyMs)
  const replaced: Backup[] = []
  for (let round = 0; round < count; round++)
    for (const one of replaceable([...left], periodicOnes)) if (left.delete(one)) replaced.push(one.backup)
  const lastPeriodic = periodicOnes.find(({ backup }) => replaced.includes(backup))
  const older = lastPeriodic ? ordered.slice(ordered.indexOf(lastPeriodic.backup)) : []
  const lastGood = ordered.find(isGood)
  return [...replaced, ...older.filter((one) => !automatic.includes(one) && one !== lastGood)]
}

export interface Choice {
  /** A prefix of the backup's ID. It overrides all doubts. */
  id?: string
  asOfMs?: number
  /** The cluster's record of the last backup. An earlier release may have recorded only the time. */
  lastBackup?: BackupRecord
  lastBackupMs?: number
  /** Where the PVC's data is now, if it exists. */
  volume?: Place
  nowMs: number
}

const advice =
  'list the backups with skein volumes backups NAMESPACE/PVC, and choose one with skein volumes restore --id'

/** Throws instead of guessing if the best backup may be another one. */
export function chooseBackup<T extends LocatedBackup>(found: Findings<T>, choice: Choice): T {
  const { id, asOfMs } = choice
  const backups = newestFirst(found.backups)
  const chosen = id === undefined ? newestAsOf(backups, asOfMs) : backups.find((one) => one.id.startsWith(id))
  if (chosen !== undefined && id !== undefined) return chosen
  const older = parentsOf(chosen ? backups.slice(backups.findIndex((one) => uidOf(one) === uidOf(chosen))) : [])
  const unknown = found.unreadable.filter(({ ids }) => !ids.every((one) => older.has(shortId(one))))
  const problems = [...found.problems, ...unknown.map(({ reason }) => reason)]
  if (problems.length > 0) throw new Error(`${problems.join('; ')}${chosen ? `. Correct that, or ${advice}` : ''}`)
  if (backups.length === 0)
    throw new Error(`no destination has a backup of this volume. For those of an earlier PV, ${advice}`)
  if (chosen === undefined)
    throw new Error(`no backup ${id === undefined ? 'is that old' : `has the ID ${id}`}: ${advice}`)
  if (chosen.consistency === 'inconsistent') throw new Error(`the backup of ${chosen.time} is inconsistent: ${advice}`)
  const doubt = asOfMs === undefined ? doubtAbout(chosen, found, choice) : undefined
  if (doubt) throw new Error(`${doubt} ${advice}`)
  return chosen
}

/** Of the copies that one round has made in several destinations, this takes the best. */
function newestAsOf<T extends Backup>(backups: readonly T[], asOfMs: number | undefined): T | undefined {
  const timeOf = ({ time }: Backup): number => Date.parse(time)
  const matching =
    asOfMs === undefined
      ? backups
      : backups.filter((one) => timeOf(one) <= asOfMs).sort((a, b) => timeOf(b) - timeOf(a))
  const round = matching.filter((one) => uidOf(one) === uidOf(matching[0]!))
  return round.find((one) => isGood(one) && !one.damage) ?? round.find(isGood) ?? round[0]
}

/** The reason why the backup that comes first may not be the last one that was made. */
function doubtAbout(chosen: LocatedBackup, found: Findings, choice: Choice): string | undefined {
  const { backups } = found
  const { lastBackup, nowMs } = choice
  // If all backups seem to be of the future, it is this node's clock that is wrong.
  if (!chosen.lineage && isInFuture(chosen, nowMs) && !backups.every((one) => isInFuture(one, nowMs)))
    return `the backup of ${chosen.time} is dated in the future, so it may not be the newest:`
  if (mayBeDeposed(chosen, backups, choice))
    return `the backup of ${chosen.time} was made on ${chosen.origin?.node} without quorum, and the volume may have moved before that:`
  const [rankOf, parents] = [ranksOf(backups), parentsOf(backups)]
  const rival = tipsOf(found).find(
    (tip) =>
      tip.lineage &&
      uidOf(tip) !== uidOf(chosen) &&
      splitKeyId(tip.repository).volume === splitKeyId(chosen.repository).volume &&
      !isAmong(tip, parents) &&
      rankOf(tip) >= Math.max(lastBackup?.generation ?? 0, chosen.lineage ? 0 : rankOf(chosen)),
  )
  if (rival) return `neither of the backups of ${chosen.time} and ${rival.time} descends from the other:`
  const missing = missingLast(backups, choice, chosen)
  return missing && `${missing}: add its destination, or`
}

/** A node that is cut off continues its backups, and does not know whether the volume has failed over meanwhile. */
function mayBeDeposed(chosen: LocatedBackup, backups: Findings['backups'], { volume, lastBackup }: Choice): boolean {
  if (!chosen.origin?.isUnconfirmed) return false
  const { epoch = 0 } = chosen.origin
  const repository = splitKeyId(chosen.repository).volume
  if (backups.some((one) => splitKeyId(one.repository).volume === repository && (one.origin?.epoch ?? 0) > epoch))
    return true
  if (!volume || lastBackup?.uid === uidOf(chosen)) return false
  // A failover in the site may be known only from this backup.
  const isAhead = volume.repository === repository && epoch > (volume.replicated?.epoch ?? epoch)
  return !isAhead && !isOfPresentWriter(chosen, volume)
}

/** Describes the backup that the cluster has recorded, if neither it nor a later backup is among these. */
export function missingLast(
  backups: readonly Backup[],
  { lastBackup, lastBackupMs = 0, nowMs }: Choice,
  chosen = newestFirst(backups)[0],
): string | undefined {
  const text = `the last backup, of ${new Date(lastBackupMs).toISOString()}, is in none of the destinations`
  if (!chosen) return text
  const lacksUid =
    lastBackup &&
    ranksOf(backups)(chosen) <= lastBackup.generation &&
    !parentsOf(backups).has(lastBackup.uid) &&
    !backups.some((one) => uidOf(one) === lastBackup.uid)
  const lacksTime =
    Date.parse(chosen.time) < lastBackupMs &&
    !backups.some(({ time }) => Date.parse(time) === lastBackupMs) &&
    !(chosen.lineage && lastBackupMs > nowMs)
  return lacksUid || lacksTime ? text : undefined
}
