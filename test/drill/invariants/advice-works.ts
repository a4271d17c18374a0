import type { Invariant } from '../contracts.ts'

/** The manual's procedures can be completed, and the commands that warnings name heal the cluster. */
export const invariant: Invariant = ({ round }) => {
  const { outages, warnings, tasks } = round.unhealed
  const stopped = round.stoppedDespiteAdvice.map((workload) => `${workload} stayed down until the dead server returned`)
  if (tasks.length === 0 && (outages.length === 0 || warnings.length === 0)) return stopped
  return [...stopped, [...tasks.map((task) => `cannot ${task}`), ...outages, ...warnings].join('\n')]
}
