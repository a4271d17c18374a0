import type { Invariant } from '../contracts.ts'

/** A broken application has a warning, and a healthy cluster has none. */
export const invariant: Invariant = ({ round }) => {
  const { outages, warnings, tasks } = round.unhealed
  if (tasks.length > 0) return []
  if (warnings.length === 0) return outages.map((outage) => `${outage}, and there is no warning`)
  return outages.length === 0 ? warnings.map((warning) => `everything works, but this stays: ${warning}`) : []
}
