/** Turns the clients' histories into each event's costs, and those into a year. Pure. */
import type { ClientGroup } from '../../lab/connections/clients.ts'
import { type ClientHistory, type Connection, isDown, type Outage } from '../../lab/connections/records.ts'

/** A server runs the database, or holds the address of the Ingress or of a LoadBalancer Service. */
export type Role = 'database' | 'ingress' | 'chat-address' | 'database-address'

export interface ClientKind extends Pick<ClientGroup, 'id' | 'protocol' | 'habit'> {
  /** The pool address that it connects to. Pods use none. */
  address?: Role
}

/** One observed event. */
export interface Play {
  fromMs: number
  toMs: number
  /** The roles that the affected server had before the event. */
  roles: Role[]
  /** What really went away, and the time by which it had. */
  lost?: { atMs: number; peers: string[]; addresses: Role[] }
  /** The server whose own clients are not counted, because they went away with it. */
  absentNode?: string
  /** A fault that was repaired early, at `repairedMs`. In the year it lasts `lastsMs`. */
  fault?: { repairedMs: number; lastsMs: number }
  /** When Skein evicted each peer. */
  givenUpMs?: Record<string, number>
  clients: ClientHistory[]
}

/** Means over the clients of one kind. */
export interface Cost {
  outageSeconds: number
  needlessDisconnections: number
  /** Connections that still hung when the observation ended. */
  hanging: number
}

/** Linux gives up retransmitting after about this time, with the default `tcp_retries2` of 15. */
export const retransmissionLimitMs = 925_000

const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0)
const mean = (values: number[]): number => sum(values) / values.length

function meanCost(costs: Cost[], weights: number[] = costs.map(() => 1 / costs.length)): Cost {
  const weigh = (figure: keyof Cost): number => sum(costs.map((cost, index) => cost[figure] * weights[index]!))
  return {
    outageSeconds: weigh('outageSeconds'),
    needlessDisconnections: weigh('needlessDisconnections'),
    hanging: weigh('hanging'),
  }
}

export const clientsOf = (play: Play, { id }: ClientKind): ClientHistory[] =>
  play.clients.filter(({ group, place }) => group === id && place !== play.absentNode)

/** The outage's length in the year, where faults last their full time. */
function lengthMs(play: Play, kind: ClientKind, { fromMs, toMs }: Outage): number {
  const observedMs = Math.max(0, (toMs ?? play.toMs) - Math.max(fromMs, play.fromMs))
  const { fault } = play
  if (fault !== undefined && fromMs < fault.repairedMs && (toMs ?? Infinity) > fault.repairedMs && observedMs > 5000) {
    const untilRepairMs = fault.lastsMs - (fromMs - play.fromMs) + ((toMs ?? play.toMs) - fault.repairedMs)
    return Math.max(observedMs, kind.habit === 'sends' ? Math.min(untilRepairMs, retransmissionLimitMs) : untilRepairMs)
  }
  return toMs === undefined ? retransmissionLimitMs : observedMs
}

/** A client in a pod that started during the event was down from the event's beginning. */
function outagesOf(play: Play, { startedMs, outages }: ClientHistory): Outage[] {
  const [first, ...later] = outages
  return startedMs > play.fromMs ? [{ ...first, fromMs: play.fromMs }, ...later] : outages
}

export const endedIn = (play: Play, { connections }: ClientHistory): Connection[] =>
  connections.filter(({ endedMs }) => endedMs !== undefined && endedMs >= play.fromMs)

function hadToEnd({ lost }: Play, { address }: ClientKind, { peer, openedMs }: Connection): boolean {
  if (lost === undefined || openedMs > lost.atMs) return false
  return lost.peers.includes(peer) || lost.addresses.some((role) => role === address)
}

export function costOf(play: Play, kind: ClientKind): Cost {
  const costs = clientsOf(play, kind).map((client) => ({
    outageSeconds: sum(outagesOf(play, client).map((outage) => lengthMs(play, kind, outage))) / 1000,
    needlessDisconnections: endedIn(play, client).filter((ended) => !hadToEnd(play, kind, ended)).length,
    hanging: Number(isDown(client)),
  }))
  return meanCost(costs)
}

export const rolesOf = ({ protocol, address }: ClientKind): Role[] => [
  ...(protocol === 'postgres' ? (['database'] as const) : []),
  ...(address === undefined ? [] : [address]),
]

/** The cost of an event that hits one of three servers at random, and so each of the kind's roles with a probability of 1/3. */
export function expectedCost(plays: Play[], kind: ClientKind, [role, ...others]: Role[] = rolesOf(kind)): Cost {
  if (role === undefined) return meanCost(plays.map((play) => costOf(play, kind)))
  const hit = plays.filter(({ roles }) => roles.includes(role))
  const spared = plays.filter((play) => !hit.includes(play))
  if (hit.length === 0 || spared.length === 0) return expectedCost(plays, kind, others)
  return meanCost([expectedCost(hit, kind, others), expectedCost(spared, kind, others)], [1 / 3, 2 / 3])
}

export interface PlayedEvent {
  name: string
  perYear: number
  /** The plays happen one after the other, as in a round of reboots. Otherwise they are samples of one event. */
  isSequence?: boolean
  plays: Play[]
}

export function eventCost({ plays, isSequence }: PlayedEvent, kind: ClientKind): Cost {
  if (!isSequence) return expectedCost(plays, kind)
  return meanCost(
    plays.map((play) => costOf(play, kind)),
    plays.map(() => 1),
  )
}

export function yearCost(events: PlayedEvent[], kind: ClientKind): Cost {
  return meanCost(
    events.map((event) => eventCost(event, kind)),
    events.map(({ perYear }) => perYear),
  )
}

/** The server to hit next, so that each role is hit in one play and spared in another. Undefined when `played` has all of that. */
export function nextVictim(roles: ReadonlyMap<string, Role[]>, played: Role[][], wanted: Role[]): string | undefined {
  const gain = (own: Role[]): number =>
    wanted.filter((role) => !played.some((earlier) => earlier.includes(role) === own.includes(role))).length
  // Among equals, a server with more roles leaves fewer for later plays.
  const [name, own] = [...roles].sort(([, a], [, b]) => gain(b) - gain(a) || b.length - a.length)[0]!
  return gain(own) > 0 ? name : undefined
}

/**
 * For each connection to an evicted pod, the seconds from the eviction to its end. Infinity if it outlasted the fault.
 * Connections through an address of the lost server are left out, because they do not end by the eviction.
 */
export function noticeSeconds(play: Play, kind: ClientKind): number[] {
  if (play.fault === undefined || play.roles.some((role) => role === kind.address)) return []
  return clientsOf(play, kind).flatMap(({ connections }) =>
    connections.flatMap(({ peer, openedMs, endedMs = Infinity }) => {
      const givenUpMs = play.givenUpMs?.[peer]
      if (givenUpMs === undefined || openedMs > givenUpMs) return []
      return endedMs > play.fault!.repairedMs ? Infinity : Math.max(0, endedMs - givenUpMs) / 1000
    }),
  )
}

/** The mean of the observed outages that began after the fault was repaired. */
export function secondsAfterRepair(play: Play, kind: ClientKind): number {
  const observedMs = ({ fromMs, toMs = play.toMs }: Outage): number =>
    fromMs >= play.fault!.repairedMs ? toMs - fromMs : 0
  return mean(clientsOf(play, kind).map(({ outages }) => sum(outages.map(observedMs)))) / 1000
}
