/** Compares the outages that the cluster has recorded with those that its outside clients saw. Pure. */
import type { AvailabilityReport } from '../../../agent/feature/operations/availability/light-index.ts'
import type { SubjectAvailability } from '../../../agent/feature/operations/availability/shared/report.ts'
import { table } from '../../lab/sites/idle-report.ts'
import { clientsOf, type Play, type PlayedEvent } from './accounting.ts'
import { addresses, outsideGroups } from './application.ts'

const toleranceSeconds = 5

/** A client that connects anew finds out whether an address serves. Open connections also wait for their own timers. */
const probes = outsideGroups.filter(({ habit }) => habit === 'connects')

type Interval = { fromMs: number; toMs?: number }

/** The time within the play that at least one of the intervals covers. */
function secondsIn(play: Play, intervals: Interval[]): number {
  let [coveredMs, untilMs] = [0, play.fromMs]
  for (const { fromMs, toMs = play.toMs } of intervals.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const endMs = Math.min(toMs, play.toMs)
    coveredMs += Math.max(0, endMs - Math.max(fromMs, untilMs))
    untilMs = Math.max(untilMs, endMs)
  }
  return coveredMs / 1000
}

/**
 * A probe shares its process with hundreds of clients, and skips attempts while those retry after a blackout. That outage
 * therefore lasts until the last failed attempt before any client of the address has connected.
 */
function seenOutages(play: Play, probe: (typeof probes)[number]): Interval[] {
  const failures = clientsOf(play, probe).flatMap(({ outages }) => outages)
  const beganWithoutServers = play.lost !== undefined && play.lost.atMs < play.fromMs
  if (!beganWithoutServers) return failures
  const openedMs = outsideGroups
    .filter(({ address }) => address === probe.address)
    .flatMap((kind) => clientsOf(play, kind))
    .flatMap(({ connections }) => connections.map((one) => one.openedMs))
  const firstMs = Math.min(...openedMs.filter((ms) => ms > play.fromMs))
  const lastFailureMs = Math.max(...failures.map(({ fromMs }) => fromMs).filter((ms) => ms < firstMs))
  return [...failures, { fromMs: play.fromMs, toMs: lastFailureMs }]
}

export interface Comparison {
  event: string
  client: string
  seenSeconds: number
  downSeconds: number
  unknownSeconds: number
  /** Unknown time does not count as available, so it is added to the recorded outage. NaN without a record. */
  differenceSeconds: number
  cause: string
}

function compare(
  event: string,
  play: Play,
  client: (typeof probes)[number],
  subject?: SubjectAvailability,
): Comparison {
  const intervalOf = ({ since, until }: { since: string; until?: string }): Interval => ({
    fromMs: Date.parse(since),
    toMs: until === undefined ? undefined : Date.parse(until),
  })
  const outages = subject?.outages.filter((outage) => secondsIn(play, [intervalOf(outage)]) > 0) ?? []
  const seenSeconds = secondsIn(play, seenOutages(play, client))
  const downSeconds = secondsIn(play, outages.map(intervalOf))
  const unknownSeconds = secondsIn(play, subject?.unknown.map(intervalOf) ?? [])
  const differenceSeconds = subject ? downSeconds + unknownSeconds - seenSeconds : Number.NaN
  const cause = outages.toSorted((a, b) => b.seconds - a.seconds)[0]?.cause ?? ''
  return { event, client: client.id, seenSeconds, downSeconds, unknownSeconds, differenceSeconds, cause }
}

/** One for each play and each address. */
export function comparisonsOf(events: PlayedEvent[], { subjects }: AvailabilityReport): Comparison[] {
  return events.flatMap(({ name, plays }) =>
    plays.flatMap((play, index) =>
      probes.map((client) => {
        const subject = subjects.find(
          ({ address, kind }) =>
            address === addresses[client.address as keyof typeof addresses] &&
            (kind === 'Ingress') === (client.address === 'ingress'),
        )
        return compare(plays.length > 1 ? `${name} ${index + 1}` : name, play, client, subject)
      }),
    ),
  )
}

export const agrees = ({ differenceSeconds }: Comparison): boolean => Math.abs(differenceSeconds) <= toleranceSeconds

/** Leaves out the rows in which neither the clients nor the record have an outage. */
export function recordedTable(events: PlayedEvent[], report: AvailabilityReport): string {
  const all = comparisonsOf(events, report)
  const rows = all
    .filter((one) => one.seenSeconds > 0 || one.differenceSeconds !== 0)
    .map(({ event, client, seenSeconds, downSeconds, unknownSeconds, differenceSeconds, cause }) => [
      `${event}: ${client}`,
      ...[seenSeconds, downSeconds, unknownSeconds, differenceSeconds].map((seconds) => seconds.toFixed(1)),
      cause,
    ])
  const worst = Math.max(0, ...all.map(({ differenceSeconds }) => Math.abs(differenceSeconds)))
  return [
    table([['Recorded outages, in seconds', 'clients', 'down', 'unknown', 'difference', 'recorded cause'], ...rows]),
    `The record agrees with the clients within ${toleranceSeconds} s in ${all.filter(agrees).length} of ${all.length} cases. The largest difference is ${worst.toFixed(1)} s.`,
  ].join('\n')
}
