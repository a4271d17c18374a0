/** Groups the losses of one failover. Pure. */
import type { ClusterHealth, Incident, Loss } from './health.ts'

/** The volumes of one server fail over within this time of each other. */
const maxSpreadMs = 2 * 60_000

/** Keeps the order. A loss without a former primary stays alone. */
export function byFailover(losses: readonly Loss[]): Loss[][] {
  const groups: Loss[][] = []
  for (const loss of losses) {
    const isAlongside = ({ server, until = '' }: Loss): boolean =>
      server === loss.server && Math.abs(Date.parse(until) - Date.parse(loss.until ?? '')) <= maxSpreadMs
    // A volume that failed over twice has two entries.
    const isSame = (group: Loss[]): boolean =>
      isAlongside(group[0]!) && group.every(({ volume }) => volume !== loss.volume)
    const group = loss.server === undefined ? undefined : groups.find(isSame)
    if (group) group.push(loss)
    else groups.push([loss])
  }
  return groups
}

/** Whether the incident is only about the diverged version that the entry of a failover offers to recover. */
export const isPartOfFailover = ({ code, subject, nodes }: Incident, { losses = [] }: ClusterHealth): boolean =>
  code === 'volume-diverged' &&
  losses.some(({ volume, server = '', diverged }) => diverged && volume === subject && nodes.includes(server))
