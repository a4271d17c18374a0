import type { Invariant } from '../contracts.ts'

/** Each situation ends as docs/reference/failures.md says, without an administrator. */
export const invariant: Invariant = ({ round }) => round.wrongOutcomes
