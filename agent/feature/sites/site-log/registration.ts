/** What the cluster records about a site's log, and who changes that when. */
import type { Grant } from '../../../../mesh/pair/arbiter.ts'
import type { SiteLog } from '../../../../mesh/site-log/site-log.ts'

export interface Registration {
  generation: number
  /** The member that may begin the log. Absent while the generation has no log. */
  founder?: string
  grant?: Grant
}

/** What a server of the site must record, if anything. */
export function registrationBy(
  { id, status, membersWithoutLog }: Pick<SiteLog, 'id' | 'status' | 'membersWithoutLog'>,
  stored: Registration | undefined,
): Registration | undefined {
  const generation = stored?.generation ?? 0
  if (status.generation < generation) return undefined
  const founder = status.generation === generation ? stored?.founder : undefined
  // The cluster was restored to a time before this log.
  if (status.hasLog) return founder === undefined ? { generation: status.generation, founder: id } : undefined
  if (membersWithoutLog?.toSorted()[0] !== id) return undefined
  if (status.fork === 0 && membersWithoutLog.includes(founder ?? '')) return undefined
  // Always a new generation, because the servers may have had a log of this one and lost it.
  return { generation: status.generation + 1, founder: id }
}

/** Ends the authority of the site's log. */
export const registrationOfLost = (stored: Registration | undefined): Registration | undefined =>
  stored?.founder === undefined ? undefined : { generation: stored.generation + 1 }
