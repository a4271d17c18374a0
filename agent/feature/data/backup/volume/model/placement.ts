/** Which node gets a restored volume, works for an edge node, or checks a destination. Pure. */
import type { Origin } from './backup.ts'

/** A member of the cluster. */
export interface NodeFacts {
  name: string
  key: string
  site?: string
  isEdge: boolean
  isReady: boolean
  /** Why it can neither back up nor restore. */
  obstacle?: string
  /** The names of its backup destinations. */
  destinations: string[]
}

export const canWork = ({ isReady, obstacle }: NodeFacts): boolean => isReady && obstacle === undefined

/** Stays in the volume's own site, because its pods are usually bound to that site. Throws if a person has to choose. */
export function chooseNode(nodes: readonly NodeFacts[], self: string, origin: Origin): string {
  const own = nodes.find(({ name }) => name === origin.node)
  const site = own?.site ?? origin.site
  if (own?.isEdge && own.isReady) return own.name
  const inSite = nodes.filter((node) => node === own || (site !== undefined && node.site === site))
  const isOneSite = new Set(nodes.map((node) => node.site)).size === 1
  if (isOneSite || inSite.some(({ name }) => name === self)) return self
  // An edge node is less trusted, so it gets another node's data only on request.
  const usable = inSite.filter((node) => canWork(node) && !node.isEdge)
  const chosen = usable.find((node) => node === own) ?? usable[0]
  if (chosen) return chosen.name
  const reason = site ? `the volume's site ${site} has no full peer that is ready` : "the volume's site is not known"
  throw new Error(`${reason}: choose a node with --node`)
}

/**
 * The node that runs the backups and restores of a node's volumes: the node itself, or for an edge node a full peer through
 * which the data takes no detour. Undefined if no peer with a destination is ready.
 */
export function agentOf(nodes: readonly NodeFacts[], node: NodeFacts): NodeFacts | undefined {
  if (!node.isEdge) return node
  const isNear = (peer: NodeFacts) => Number(peer.site === node.site)
  return nodes
    .filter((peer) => !peer.isEdge && canWork(peer) && peer.destinations.length > 0)
    .sort((a, b) => isNear(b) - isNear(a) || b.destinations.length - a.destinations.length)[0]
}

/** Every full peer may have a destination, but only one downloads it for the checks: the oldest member, usually the office. */
export const checkerOf = (nodes: readonly NodeFacts[], destination: string): string | undefined =>
  nodes.find((node) => canWork(node) && node.destinations.includes(destination))?.name
