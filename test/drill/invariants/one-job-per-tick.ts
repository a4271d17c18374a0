import { readTicks, repeatedTicks } from '../applications/ticks.ts'
import type { Invariant } from '../contracts.ts'

/** A bound CronJob runs one Job for each tick, unless the site log was overruled, or lost with both servers. */
export const invariant: Invariant = ({ bound, round, outside, machines }) => {
  const lost = machines.filter(({ name, site }) => site === bound?.site && round.lostDisks.has(name))
  if (!bound || round.isTakenOver || lost.length > 1) return []
  return repeatedTicks(readTicks(outside))
    .filter(({ atMs }) => atMs > round.startMs)
    .map(({ job, node, atMs }) => `a second Job ${job} ran on ${node} at ${new Date(atMs).toISOString()}`)
}
