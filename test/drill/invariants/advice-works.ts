import type { Invariant } from '../contracts.ts'

/** The manual's procedures can be completed, and the commands that warnings name heal the cluster. */
export const invariant: Invariant = ({ round }) => {
  const { outages, warnings, tasks } = round.unhealed
  if (tasks.length === 0 && (outages.length === 0 || warnings.length === 0)) return []
  return [[...tasks.map((task) => `cannot ${task}`), ...outages, ...warnings].join('\n')]
}
