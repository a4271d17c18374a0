/** Which backups stay, of the cluster and of a volume. Pure. */
import type { Schedule } from './settings.ts'

/** While the schedule is off, the backups that it took earlier count as daily ones. */
const dayMs = 24 * 3600_000

interface Dated {
  takenMs: number
}

/**
 * The backups that stand for a period of the schedule, because the one before them is at least half a period older. A scheduled
 * backup always does: it is due a whole period after the last one. So no backup needs a mark of who took it.
 */
export function periodic<One extends Dated>(newestFirst: readonly One[], everyMs: number = dayMs): One[] {
  return newestFirst.filter(
    ({ takenMs }, index) => Math.abs(takenMs - (newestFirst[index + 1]?.takenMs ?? -Infinity)) >= everyMs / 2,
  )
}

/** The newest `keep` backups, the newest `keep` periodic ones, and every periodic one that is younger than `keep` periods. */
export function retained<One extends Dated>(
  newestFirst: readonly One[],
  { keep, everyMs = dayMs }: Schedule,
  nowMs: number,
): One[] {
  const isYoung = ({ takenMs }: One): boolean => Math.abs(nowMs - takenMs) < keep * everyMs
  const spared = new Set(periodic(newestFirst, everyMs).filter((one, rank) => rank < keep || isYoung(one)))
  return newestFirst.filter((one, rank) => rank < keep || spared.has(one))
}

/** What one new backup may replace, unless it is retained: the oldest periodic backup, and the oldest other one. */
export function replaceable<One extends Dated>(candidates: readonly One[], periodicOnes: readonly One[]): One[] {
  return [true, false].flatMap((kind) => candidates.findLast((one) => periodicOnes.includes(one) === kind) ?? [])
}
