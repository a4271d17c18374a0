/** The benchmark's tables. Pure. */
import type { AvailabilityReport } from '../../../agent/feature/operations/availability/light-index.ts'
import { table } from '../../lab/sites/idle-report.ts'
import {
  type ClientKind,
  type Cost,
  clientsOf,
  costOf,
  endedIn,
  eventCost,
  noticeSeconds,
  type Play,
  type PlayedEvent,
  secondsAfterRepair,
  yearCost,
} from './accounting.ts'
import { kinds } from './application.ts'

export interface Side {
  name: string
  events: PlayedEvent[]
  /** What the cluster has recorded. */
  availability?: AvailabilityReport
}

/** NaN is a figure that was not measured. */
function text(value: number): string {
  if (Number.isNaN(value)) return '-'
  if (value === Infinity) return 'hangs'
  return String(Number(value.toFixed(value >= 100 ? 0 : value >= 10 ? 1 : 2)))
}

const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0)
const worst = (values: number[]): number => (values.length > 0 ? Math.max(...values) : Number.NaN)
const playsOf = ({ events }: Side, ...names: string[]): Play[] =>
  events.filter(({ name }) => names.includes(name)).flatMap(({ plays }) => plays)
const endsOf = (play: Play, some: ClientKind[]): number =>
  sum(some.flatMap((kind) => clientsOf(play, kind).map((client) => endedIn(play, client).length)))
const webSockets = kinds.filter(({ protocol }) => protocol === 'websocket')
const newWebSockets = webSockets.filter(({ habit }) => habit === 'connects')
const failuresOf = (play: Play, kind: ClientKind): number =>
  clientsOf(play, kind).flatMap(({ outages }) => outages.filter(({ fromMs }) => fromMs >= play.fromMs)).length

/** One line for each kind of client that the play has cost something. */
export function playLines(play: Play): string[] {
  return kinds.flatMap((kind) => {
    const { outageSeconds, needlessDisconnections, hanging } = costOf(play, kind)
    if (outageSeconds + needlessDisconnections === 0) return []
    const figures = `${text(outageSeconds)} s, ${text(needlessDisconnections)} needless, ${text(hanging)} hanging`
    return `    ${kind.id}: ${figures}`
  })
}

export function eventTables({ name, events }: Side): string {
  const of = (title: string, figure: keyof Cost): string =>
    table([
      [`${name}: ${title}`, ...events.map((event) => event.name)],
      ['times a year', ...events.map(({ perYear }) => String(perYear))],
      ...kinds.map((kind) => [kind.id, ...events.map((event) => text(eventCost(event, kind)[figure]))]),
    ])
  return [
    of('seconds of outage in one event', 'outageSeconds'),
    of('needless disconnections in one event', 'needlessDisconnections'),
    of('share that still hung at the end', 'hanging'),
  ].join('\n\n')
}

/** With two sides, the last column is the first side's figure divided by the second's. */
function comparison(title: string, sides: Side[], rows: Record<string, (side: Side) => number>): string {
  const ratio = ([own, other]: number[]): string => (Number.isFinite(own! / other!) ? text(own! / other!) : '-')
  const lines = Object.entries(rows).map(([name, figure]) => {
    const values = sides.map(figure)
    return [name, ...values.map(text), ...(sides.length > 1 ? [ratio(values)] : [])]
  })
  return table([[title, ...sides.map(({ name }) => name), ...(sides.length > 1 ? ['ratio'] : [])], ...lines])
}

export function yearTables(sides: Side[]): string {
  const of = (title: string, figure: (cost: Cost) => number): string =>
    comparison(
      title,
      sides,
      Object.fromEntries(kinds.map((kind) => [kind.id, ({ events }: Side) => figure(yearCost(events, kind))])),
    )
  return [
    of('A year: minutes of outage', ({ outageSeconds }) => outageSeconds / 60),
    of('A year: needless disconnections', ({ needlessDisconnections }) => needlessDisconnections),
    of('A year: connections that hang', ({ hanging }) => hanging),
  ].join('\n\n')
}

/** The mean over the paths, in minutes. */
function minutesOf({ events }: Side, protocol: ClientKind['protocol'], habit: ClientKind['habit']): number {
  const chosen = kinds.filter((kind) => kind.protocol === protocol && kind.habit === habit)
  return sum(chosen.map((kind) => yearCost(events, kind).outageSeconds)) / chosen.length / 60
}

function linkLossesWithResets(side: Side, isHolder: boolean): number {
  const plays = playsOf(side, 'link')
  const through = ({ roles }: Play): ClientKind[] =>
    kinds.filter(({ address }) => roles.some((role) => role === address) === isHolder)
  return plays.length > 0 ? plays.filter((play) => endsOf(play, through(play)) > 0).length : Number.NaN
}

const headlines: Record<string, (side: Side) => number> = {
  'WebSockets closed by an upgrade': (side) => worst(playsOf(side, 'upgrade').map((play) => endsOf(play, webSockets))),
  'seconds from an eviction until the last client notices': (side) =>
    worst(playsOf(side, 'power', 'cable').flatMap((play) => kinds.flatMap((kind) => noticeSeconds(play, kind)))),
  'seconds of outage when a cable is plugged in again': (side) =>
    worst(playsOf(side, 'cable').flatMap((play) => kinds.map((kind) => secondsAfterRepair(play, kind)))),
  'link losses that reset connections, of 5': (side) => linkLossesWithResets(side, false),
  "link losses that reset connections at the server's own addresses": (side) => linkLossesWithResets(side, true),
  'new WebSockets that fail in a round of reboots': (side) =>
    sum(playsOf(side, 'reboots').flatMap((play) => newWebSockets.map((kind) => failuresOf(play, kind)))),
  'clients that lost an acknowledged write': ({ events }) =>
    events.flatMap(({ plays }) => plays.flatMap(({ clients }) => clients)).filter((one) => one.hasLostWrite).length,
  'minutes a year for a WebSocket that sends': (side) => minutesOf(side, 'websocket', 'sends'),
  'minutes a year for a WebSocket that listens': (side) => minutesOf(side, 'websocket', 'listens'),
  'minutes a year for a database client': (side) => minutesOf(side, 'postgres', 'sends'),
}

export const headlineTable = (sides: Side[]): string => comparison('Summary', sides, headlines)

export const lastLine = (side: Side): string =>
  `year: ${Object.entries(headlines)
    .map(([name, figure]) => `${name.replace(/, of .*/, '')} ${text(figure(side))}`)
    .join(', ')}`
