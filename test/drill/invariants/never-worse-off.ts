import type { Write } from '../applications/ledger.ts'
import type { Invariant } from '../contracts.ts'
import { extraLosses, longestExtraOutage, type SiteHistory } from '../control/comparison.ts'

/** A server that returns at once may still be replaced, which takes about 35 s. Virtual machines are slower. */
const longOutageMs = { namespaces: 60_000, realHosts: 120_000 }

const timeOf = ({ acknowledgedMs }: Write): string => new Date(acknowledgedMs).toISOString()

/** A protected application loses no write that the control keeps, and has no long outage that the control lacks. */
export const invariant: Invariant = async ({ bound, round, controls, log }) => {
  if (!bound) return []
  const site: SiteHistory = {
    servers: controls.historiesSince(round.startMs),
    arbiterFaults: await bound.arbiterFaultsSince(round.startMs),
    hasRouterVote: bound.binding.arbiter === 'router',
  }
  const limitMs = longOutageMs[bound.binding.hasRealHosts ? 'realHosts' : 'namespaces']
  const violations: string[] = []
  for (const { pvc, missing, writes } of bound.protectedLedgers) {
    const isOverruled = round.rewound.has(pvc) || round.isTakenOver
    const lost = isOverruled ? [] : extraLosses(missing, site)
    if (lost[0])
      violations.push(
        `${pvc} has lost ${lost.length} writes from ${timeOf(lost[0])}, which the control on ${lost[0].node} has kept`,
      )
    const lastBefore = writes.findLastIndex(({ acknowledgedMs }) => acknowledgedMs < round.startMs)
    if (lastBefore < 0 || round.mayStopApplications) continue
    const outage = longestExtraOutage(writes.slice(lastBefore), site)
    if (!outage) continue
    const text = `${pvc} paused for ${Math.round(outage.ms / 1000)} s more than the control on ${outage.after.node}, from ${timeOf(outage.after)}`
    if (outage.ms > limitMs) violations.push(text)
    else log(text)
  }
  return violations
}
