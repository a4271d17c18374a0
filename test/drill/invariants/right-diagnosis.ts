import type { Invariant } from '../contracts.ts'

/** During a single fault, every view shows one incident with the right cause. */
export const invariant: Invariant = ({ round }) => round.wrongStatus
