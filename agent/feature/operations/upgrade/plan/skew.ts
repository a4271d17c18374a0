/** The version skew policy: a rollout may advance by one minor release. Pure. */

import type { NodeFacts } from './order.ts'

type Series = [major: number, minor: number]

/** The last minor version of each finished major version. A test compares it with the list of releases. */
const lastMinors: Record<number, number> = {}

/** Patch releases and development builds belong to their minor release. */
function seriesOf(version: string): Series {
  const [major, minor] = version.split('.').map(Number)
  return [major!, minor!]
}

const compare = (a: Series, b: Series): number => a[0] - b[0] || a[1] - b[1]
const nameOf = (series: Series): string => series.join('.')

/** The release that must follow `from`, if `to` skips it. Only a later major version knows where the current one ends. */
export function skippedRelease(from: string, to: string, ends: typeof lastMinors = lastMinors): string | undefined {
  const [[major, minor], target] = [seriesOf(from), seriesOf(to)]
  if (major !== target[0] && ends[major] === undefined) return undefined
  const next: Series = minor === ends[major] ? [major + 1, 0] : [major, minor + 1]
  return compare(next, target) < 0 ? nameOf(next) : undefined
}

export type VersionedNode = Pick<NodeFacts, 'name' | 'role' | 'isEdge' | 'isOnline'> & { version: string }

/** Why these nodes must not begin a rollout of `target`. Edge nodes are less trusted, so they cannot prevent it. */
export function skewProblem(target: string, nodes: readonly VersionedNode[]): string | undefined {
  const peers = nodes.filter(({ isEdge }) => !isEdge)
  const behind = peers.filter(({ isOnline, version }) => isOnline && skippedRelease(version, target))
  const [oldest] = behind.toSorted((a, b) => compare(seriesOf(a.version), seriesOf(b.version)))
  if (oldest === undefined) return undefined
  // Servers that were off must follow a rollout that has begun. One new server in an old cluster is not such a rollout.
  const countVoters = (some: VersionedNode[]): number => some.filter(({ role }) => role !== 'learner').length
  const hasBegun = peers.some(({ version }) => compare(seriesOf(version), seriesOf(target)) >= 0)
  if (hasBegun && countVoters(behind) <= countVoters(peers) / 2) return undefined
  const [current, step] = [nameOf(seriesOf(oldest.version)), skippedRelease(oldest.version, target)]
  return `${target} skips a release, because ${oldest.name} runs ${current}: upgrade the cluster to ${step} first`
}
