/** Decides on which side of a cut the observer is. Pure. */
import { type NodeFact, namesText, type Observation } from './observation.ts'

export interface Isolation {
  /** Set if the observer's site is cut off, and not just the observer. */
  site?: string
  /** The nodes on the observer's side. */
  inside: string[]
  /** The nodes that the cut hides. */
  beyond: string[]
}

/**
 * If several places vanish at once, the likely cause is the observer's own connection. A cut between two sites looks the
 * same from both ends, so both say that the site which is not the home site is cut off.
 *
 * @param isExplained whether the node is known to have failed for a reason of its own
 */
export function ownIsolation(
  { observer, nodes, hasQuorum }: Pick<Observation, 'observer' | 'nodes' | 'hasQuorum'>,
  isUnheard: (node: NodeFact) => boolean,
  isExplained: (node: NodeFact) => boolean,
): Isolation | undefined {
  const site = nodes.find(({ name }) => name === observer)?.site
  const heard = nodes.filter((node) => !isUnheard(node))
  const hasNeighbour = site !== undefined && nodes.some((node) => node.site === site && isExplained(node))
  const isAlone = heard.length === 1 && !hasNeighbour
  if (!isAlone && (site === undefined || heard.some((node) => node.site !== site))) return undefined
  // If the quorum is on this side, its leader soon records all the others as gone.
  const isSudden = (node: NodeFact) => (hasQuorum || !node.isGone) && node.verdict !== 'lost' && !isExplained(node)
  const lost = nodes.filter((one) => isUnheard(one) && isSudden(one) && !one.isEdge && (isAlone || one.site !== site))
  const places = new Set(lost.map((node) => (node.site && node.site !== site ? node.site : node)))
  const hasLostHome = site !== undefined && lost.some((node) => node.isInHomeSite && node.site !== site)
  if (!hasLostHome && places.size < (hasQuorum ? 3 : 2)) return undefined
  return {
    site: isAlone ? undefined : site,
    inside: heard.map(({ name }) => name),
    beyond: lost.map(({ name }) => name),
  }
}

/** From outside, a home site whose servers are all dead looks like a cut. The result is appended to the cut's remedy. */
export function lostHomeAdvice({ nodes, hasQuorum }: Observation, failed: string[]): string {
  const hidden = nodes.filter(({ name }) => failed.includes(name))
  if (hidden.length === 0 || !hidden.every(({ isInHomeSite }) => isInHomeSite)) return ''
  const first = hasQuorum ? 'skein site lost' : 'skein recover'
  return `. Only if ${namesText(failed)} will never run again, see ${first}, and then skein volumes promote`
}
