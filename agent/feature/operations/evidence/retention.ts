/** Decides which evidence is recorded and which is evicted. Pure. */
import type { Evidence } from './record.ts'

export const maxAgeMs = 7 * 24 * 3600_000
export const maxRecords = 1000
export const rateWindowMs = 6 * 3600_000

export interface Kept {
  evidence: Evidence
  /** When this node got it. An edge node's own times are not trusted. */
  keptMs: number
  /** Another node has it too. Only set on the node that it is about. */
  isCopied?: boolean
}

/** The nested groups that share the space. The agent counts as a namespace, and each cause as a workload. */
function groupsOf({ node, container, cause, id }: Evidence): string[] {
  return container
    ? [node, container.namespace, container.owner, `${container.podUid}/${container.name}`]
    : [node, '', cause, id]
}

/** Records in `rateWindowMs` for each of those groups. A limit for the node would let tenants block each other. */
const rateLimits = [Number.POSITIVE_INFINITY, 30, 10, 3]
const namespaceLevel = 1

/** Counts the stored records, so the limits also hold for an agent that keeps restarting. */
export function isWithinRate(all: readonly Kept[], evidence: Evidence, nowMs: number): boolean {
  let recent = all.filter(({ keptMs }) => Math.abs(nowMs - keptMs) < rateWindowMs)
  return groupsOf(evidence).every((group, level) => {
    recent = recent.filter((kept) => groupsOf(kept.evidence)[level] === group)
    return recent.length < rateLimits[level]!
  })
}

/**
 * The record to drop from a full store: the oldest one of the largest group at each level. A namespace that has filled its
 * share within the rate window loses the new record instead, because it would otherwise never reach its rate limit.
 */
export function victimOf(all: readonly Kept[], added: Kept): Kept {
  // Of two groups of equal size, the one with the older record comes first.
  let candidates = [...all.toSorted((a, b) => a.keptMs - b.keptMs), added]
  const isRecent = ({ keptMs }: Kept): boolean => Math.abs(added.keptMs - keptMs) < rateWindowMs
  for (const level of rateLimits.keys()) {
    const groups = [...Map.groupBy(candidates, ({ evidence }) => groupsOf(evidence)[level]).values()]
    const size = Math.max(...groups.map(({ length }) => length))
    const largest = groups.filter(({ length }) => length === size)
    if (level === namespaceLevel && size > 1 && largest.some((group) => group.includes(added) && group.every(isRecent)))
      return added
    candidates = largest[0]!
  }
  return candidates[0]!
}
