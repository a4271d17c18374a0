/** Compares a protected application with the control on its primary. docs/reference/failures.md has the exceptions. Pure. */
import type { Write } from '../applications/ledger.ts'
import type { Fault, Period } from './faults.ts'

export interface ServerHistory {
  name: string
  faults: Fault[]
  /** What its control has acknowledged, in that order. */
  writes: Write[]
  /** The IDs that its control has at the end. */
  kept: ReadonlySet<string>
}

export interface SiteHistory {
  servers: ServerHistory[]
  /** When the third vote could not be reached. */
  arbiterFaults: Period[]
  hasRouterVote: boolean
}

export interface Outage {
  /** The protected application's last write before it. */
  after: Write
  /** For how long only the control worked. */
  ms: number
}

/** A server that has returned needs up to this long to get its vote back. */
const pairingMs = 60_000
/** No vote moves between two faults that begin within this time. */
const togetherMs = 2000
/** A longer time between two of its acknowledgements is an outage of the control. */
const controlPauseMs = 10_000

/** The lost writes that the control has kept. */
export function extraLosses(missing: Write[], { servers }: SiteHistory): Write[] {
  return missing.filter(({ id, node }) => servers.find(({ name }) => name === node)?.kept.has(id))
}

/** When a working server waits, because its partner is down and it cannot get the site's vote. */
function periodsWithoutVote(own: ServerHistory, { servers, arbiterFaults, hasRouterVote }: SiteHistory): Period[] {
  const cannotAsk = [...arbiterFaults, ...own.faults.filter(({ kind }) => kind === 'agent')]
  const partnerFaults = servers.flatMap((server) => (server === own ? [] : server.faults))
  return partnerFaults.flatMap((partner) => {
    const isNear = ({ startMs, endMs }: Period): boolean =>
      startMs < partner.endMs && partner.startMs < endMs + pairingMs
    const mayHaveMovedVote = (fault: Period): boolean => isNear(fault) && fault.startMs + togetherMs < partner.startMs
    if ([...own.faults, ...arbiterFaults].some(mayHaveMovedVote) || (hasRouterVote && own.faults.some(isNear)))
      return [partner]
    return cannotAsk.map(({ startMs, endMs }) => ({
      startMs: Math.max(startMs, partner.startMs),
      endMs: Math.min(endMs, partner.endMs),
    }))
  })
}

/** The longest pause of `writes` that the control lacks, on the server that acknowledged the last write before it. */
export function longestExtraOutage(writes: Write[], site: SiteHistory): Outage | undefined {
  const outages = writes.flatMap((after, index) => {
    const primary = site.servers.find(({ name }) => name === after.node)
    if (!primary) return []
    const resumedMs = writes[index + 1]?.acknowledgedMs ?? Number.POSITIVE_INFINITY
    const excused = periodsWithoutVote(primary, site)
    const times = primary.writes
      .map(({ acknowledgedMs }) => acknowledgedMs)
      .filter((ms) => after.acknowledgedMs <= ms && ms <= resumedMs)
      .filter((ms) => !excused.some(({ startMs, endMs }) => startMs <= ms && ms < endMs))
    const intervals = times.slice(1).map((ms, at) => ms - times[at]!)
    return { after, ms: intervals.filter((ms) => ms <= controlPauseMs).reduce((sum, ms) => sum + ms, 0) }
  })
  return outages.sort((a, b) => b.ms - a.ms)[0]
}
