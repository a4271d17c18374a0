import type { Invariant } from '../contracts.ts'

/** Two containers never serve one volume, unless a failover of a `copied` volume reports a diverged version. */
export const invariant: Invariant = ({ ledgers, round }) =>
  ledgers.flatMap(({ pvc, overlap }) =>
    overlap && !round.hasDiverged(pvc)
      ? `a replaced container of ${pvc} acknowledged a write at ${new Date(overlap.sentMs).toISOString()}`
      : [],
  )
