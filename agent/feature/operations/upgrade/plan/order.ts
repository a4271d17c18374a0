/** The order in which nodes restart, and where they get the executable. Pure. */

import type { NodePhase } from '../shared/kind.ts'

export interface NodeFacts {
  name: string
  site: string
  /** Such as `linux-x64`. */
  target: string
  role: 'learner' | 'voter' | 'leader'
  /** An edge node counts as a learner, but follows all full peers, so that it never runs a newer release than they do. */
  isEdge?: boolean
  isOnline: boolean
  /** Absent until the node has reported on the current goal. */
  phase?: NodePhase
  message?: string
  holds?: readonly string[]
}

/** Between two nodes. The earlier one needs its neighbours' agents to verify its routes, and drops pod traffic if they stop. */
export const gapMs = 20_000

const ranks = { learner: 0, voter: 1, leader: 2 }
const compare = (one: string, other: string): number => Number(one > other) - Number(one < other)

/** Sites without voters come first and the leader's site last. Within a site, learners come first. */
export function rolloutOrder<Node extends NodeFacts>(nodes: readonly Node[], canary?: string): Node[] {
  const siteRanks = new Map<string, number>()
  for (const { site, role } of nodes) siteRanks.set(site, Math.max(ranks[role], siteRanks.get(site) ?? 0))
  return nodes.toSorted(
    (a, b) =>
      Number(a.isEdge ?? false) - Number(b.isEdge ?? false) ||
      Number(b.name === canary) - Number(a.name === canary) ||
      siteRanks.get(a.site)! - siteRanks.get(b.site)! ||
      compare(a.site, b.site) ||
      ranks[a.role] - ranks[b.role] ||
      compare(a.name, b.name),
  )
}

/** Whether a quorum remains without this node. With fewer than three voters none can, so all of them must be online. */
export function mayRestart(node: NodeFacts, nodes: readonly NodeFacts[]): boolean {
  const voters = nodes.filter(({ role }) => role !== 'learner')
  const others = voters.filter(({ name, isOnline }) => isOnline && name !== node.name).length
  return node.role === 'learner' || others > voters.length / 2 || others === voters.length - 1
}

/** Peers to try in order, and then the URL. `waitsFor` is the node that downloads on this node's behalf, or restarts with the file. */
export type Sources = { peers: string[] } | { waitsFor: NodeFacts }

/** One node for each site and architecture uses the uplink, and one for each architecture uses the URL. */
export function sourcesFor(self: NodeFacts, nodes: readonly NodeFacts[]): Sources {
  const others = nodes.filter(({ name, isOnline, isEdge }) => isOnline && !isEdge && name !== self.name)
  const isNear = ({ site }: NodeFacts) => site === self.site
  const isHolder = ({ holds }: NodeFacts) => holds?.includes(self.target)
  const near = others.filter((node) => isHolder(node) && isNear(node) && node.phase !== 'Trial')
  const far = others.filter((node) => isHolder(node) && !isNear(node))
  // Spreads the sites over the holders.
  far.sort((a, b) => Bun.hash.crc32(self.name + a.name) - Bun.hash.crc32(self.name + b.name))
  if (near.length > 0) return { peers: [...near, ...(self.phase === 'Blocked' ? far : [])].map(({ name }) => name) }
  // A node may restart as soon as it has the file. Each neighbour would then fall back to the uplink.
  const restarting = nodes.find(
    (node) => isHolder(node) && isNear(node) && node.phase === 'Trial' && node.name !== self.name,
  )
  if (restarting) return { waitsFor: restarting }
  // No node copies from an edge node, and the URL has no deltas. An edge node restarts last, so waiting costs it no time.
  const awaited: NodePhase[] = self.isEdge ? ['Pending', 'Downloading', 'Blocked'] : ['Downloading']
  const downloader = others.find(
    (node) =>
      awaited.includes(node.phase ?? 'Pending') && node.target === self.target && (far.length === 0 || isNear(node)),
  )
  return downloader && self.phase !== 'Downloading' ? { waitsFor: downloader } : { peers: far.map(({ name }) => name) }
}
