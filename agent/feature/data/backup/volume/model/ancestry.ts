/** The order of a volume's backups. It follows from their parents, because clocks go wrong and counters repeat. Pure. */
import type { BackupRecord } from '../../shared/volume.ts'
import type { Backup, Findings, Lineage } from './backup.ts'

export const uidLength = 12

/** The name that a child has for a restic snapshot without a readable `uid`. */
export const shortId = (id: string): string => id.slice(0, uidLength)

export const uidOf = ({ lineage, id }: Backup): string => lineage?.uid ?? shortId(id)

const namesOf = (backup: Backup): string[] => [uidOf(backup), shortId(backup.id)]
const timeOf = ({ time }: Backup): number => Date.parse(time)

export const isInFuture = (backup: Backup, nowMs: number): boolean => timeOf(backup) > nowMs + 60_000

export const parentsOf = (backups: readonly Backup[]): Set<string> =>
  new Set(backups.flatMap(({ lineage }) => lineage?.parents ?? []))

export const isAmong = (backup: Backup, names: ReadonlySet<string>): boolean =>
  namesOf(backup).some((name) => names.has(name))

/**
 * Gives each backup a number that is higher than those of its ancestors. That is its generation, unless it could not read
 * its parents. A backup without a lineage is placed between the generations by its time, but before its children.
 */
export function ranksOf(backups: readonly Backup[]): (backup: Backup) => number {
  const named = new Map(backups.flatMap((backup) => namesOf(backup).map((name) => [name, backup] as const)))
  const ranks = new Map<Backup, number>()
  const rankByTime = (backup: Backup): number => {
    const generations = (applies: (other: Backup) => boolean) =>
      backups.flatMap((other) => (other.lineage && applies(other) ? other.lineage.generation : []))
    const firstChild = Math.min(...generations((other) => other.lineage!.parents.includes(uidOf(backup))))
    const earlier = generations((other) => timeOf(other) <= timeOf(backup))
    return Math.max(0, ...earlier.filter((generation) => generation < firstChild)) + 0.5
  }
  const rankOf = (backup: Backup): number => {
    const { lineage } = backup
    if (!ranks.has(backup)) {
      // Set before the parents are visited, so that forged tags cannot cause an endless recursion.
      ranks.set(backup, lineage?.generation ?? rankByTime(backup))
      const parents = (lineage?.parents ?? []).flatMap((name) => named.get(name) ?? [])
      ranks.set(backup, Math.max(ranks.get(backup)!, ...parents.map((parent) => Math.floor(rankOf(parent)) + 1)))
    }
    return ranks.get(backup)!
  }
  return rankOf
}

export function newestFirst<T extends Backup>(backups: readonly T[]): T[] {
  const rankOf = ranksOf(backups)
  return backups.toSorted((a, b) => rankOf(b) - rankOf(a) || timeOf(b) - timeOf(a))
}

/** The last generation of each repository. */
export function tipsOf({ backups }: Findings): Findings['backups'] {
  const rankOf = ranksOf(backups)
  const repositories = Map.groupBy(backups, ({ destination, repository }) => `${destination} ${repository}`)
  return [...repositories.values()].flatMap((held) => {
    const top = Math.max(...held.map(rankOf))
    const [newest, ...equal] = newestFirst(held).filter((backup) => rankOf(backup) === top)
    return [newest!, ...equal.filter(({ lineage }) => lineage)]
  })
}

/**
 * The lineage of a new backup. Its parents are the last backup of every repository, so that retention in one repository
 * never cuts the line to another. They also include the backups that nothing else would place before the new one.
 */
export function nextLineage(found: Findings, record: BackupRecord | undefined, uid: string, nowMs: number): Lineage {
  const { backups, unreadable } = found
  const misdated = backups.filter((backup) => !backup.lineage && timeOf(backup) >= nowMs)
  const parents = [
    ...[...tipsOf(found), ...misdated].map(uidOf),
    ...unreadable.flatMap(({ ids }) => ids.map(shortId)),
    ...(record ? [record.uid] : []),
  ]
  const generation = Math.floor(Math.max(record?.generation ?? 0, ...backups.map(ranksOf(backups)))) + 1
  return { uid, generation, parents: [...new Set(parents)] }
}
