import type { SiteLogStatus } from '../../../framework/state/site-logs.ts'
import type { NodeStatus } from '../../../framework/status.ts'

declare module '../../../framework/status.ts' {
  interface NodeStatus {
    siteLog?: SiteLogStatus
  }
}

/** The row of `skein status`, if the node's site has a log. */
export function statusRows({ siteLog }: NodeStatus): string[][] {
  if (siteLog === undefined) return []
  const { hasLog, leader, voters, arbiter, error } = siteLog
  if (error !== undefined) return [['site quorum', 'failed', error]]
  if (!hasLog) return [['site quorum', 'waiting', "for the site's other servers"]]
  const thirdVote = arbiter ? `; third vote: ${arbiter.split('/')[0]}` : ''
  return [['site quorum', leader ? 'ready' : 'no quorum', `voters: ${voters.join(', ')}${thirdVote}`]]
}
