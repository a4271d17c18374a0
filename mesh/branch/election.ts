/** Who becomes the primary, from what the site's nodes say about themselves. Pure. */

export interface Rank {
  key: string
  number: number
}

/**
 * - `main`: has a quorum, is still finding out, or is merging.
 * - `waiting`: has no quorum, but not for long enough to start a branch.
 * - `ready`: wants a branch, or is in one.
 * - `failed`: cannot take part for now.
 */
export type Stance = 'main' | 'waiting' | 'ready' | 'failed'

export interface Neighbour extends Rank {
  stance: Stance
  /** The primary whose member it is. */
  follows?: Rank
}

/** How long a node waits for an invitation, or for a neighbour's quorum to reach it, before it opens a branch itself. */
export const patienceMs = 15_000

export function outranks(one: Rank, other: Rank): boolean {
  return one.number === other.number ? one.key < other.key : one.number < other.number
}

/** Whether the node would accept this primary's invitation. */
export function isInvitable(node: Neighbour, primary: Rank): boolean {
  return lacksQuorum(node) && outranks(primary, node) && !(node.follows && outranks(node.follows, primary))
}

/** For a node that is in no opening. `defer`: it needs a branch, but a neighbour should provide a store first. */
export function decide(self: Neighbour, isOnMain: boolean, others: readonly Neighbour[]): 'stay' | 'defer' | 'lead' {
  if (!lacksQuorum(self) || ![self, ...others].some(({ stance }) => stance === 'ready')) return 'stay'
  // The site is not cut off, and the mesh will route through that neighbour.
  if (others.some(({ stance }) => stance === 'main')) return isOnMain ? 'stay' : 'defer'
  return others.some((other) => lacksQuorum(other) && !other.follows && outranks(other, self)) ? 'defer' : 'lead'
}

function lacksQuorum({ stance }: Neighbour): boolean {
  return stance === 'waiting' || stance === 'ready'
}
