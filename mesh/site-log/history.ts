/** Two logs of one site can exist after `skein site lost`, or after a takeover without a witness. The later one replaces the other. */

export interface History {
  /** Raised by the cluster when it gives the site up. */
  generation: number
  /** Raised by each takeover without a witness. */
  fork: number
}

export const compareHistories = (a: History, b: History): number => a.generation - b.generation || a.fork - b.fork

/** Of two takeovers from the same log, the one with the later cause wins. */
const causes = ['follower', 'leader', 'person'] as const
export type ForkCause = (typeof causes)[number]
const places = 16
const forksPerRound = causes.length * places

/** `place` is the node's position among the members, which separates takeovers with the same cause. */
export function nextFork(fork: number, cause: ForkCause, place: number): number {
  return (Math.floor(fork / forksPerRound) + 1) * forksPerRound + causes.indexOf(cause) * places + (place % places)
}

/** Above all indexes of earlier forks, so that versions never repeat. */
export const firstIndexOf = (fork: number): number => fork * 2 ** 30 + 1
