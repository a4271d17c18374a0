import { printableName } from '../../../mesh/logger/printable.ts'
import { apiVersionOf } from '../../schema/resource.ts'
import type { Levels } from './levels.ts'
import type { PriorityLevel } from './priority-level.ts'
import type { FairTicket } from './ticket.ts'

/** Rows of text in columns, as upstream's (Go's text/tabwriter). Users' names stay on their line. */
function table(rows: unknown[][]): string {
  const texts = rows.map((row) =>
    row.map((cell, index) => printableName(String(cell)) + (index < row.length - 1 ? ',' : '')),
  )
  const widths = texts[0]!.map((_, column) => Math.max(...texts.map((row) => row[column]!.length)) + 1)
  const line = (row: string[]) =>
    row.map((text, column) => (column < row.length - 1 ? text.padEnd(widths[column]!) : text))
  return texts.map((row) => `${line(row).join('')}\n`).join('')
}

const byName = (levels: Levels) => levels.all.toSorted((a, b) => (a.name < b.name ? -1 : 1))

function levelRows(levels: Levels): unknown[][] {
  const rows = byName(levels).map((level) => {
    const active = level.queues?.all.filter(({ waiting }) => waiting.length > 0).length ?? 0
    const { name, isIdle, isQuiescing, waiting, executing, dispatched, rejected, timedOut, cancelled } = level
    return [name, active, isIdle, isQuiescing, waiting, executing.size, dispatched, rejected, timedOut, cancelled]
  })
  return [
    [
      'PriorityLevelName',
      'ActiveQueues',
      'IsIdle',
      'IsQuiescing',
      'WaitingRequests',
      'ExecutingRequests',
      'DispatchedRequests',
      'RejectedRequests',
      'TimedoutRequests',
      'CancelledRequests',
    ],
    ...rows,
  ]
}

/** Upstream's unit: seats times seconds. */
const seatSeconds = (seatMs: number) => `${(seatMs / 1000).toFixed(8)}ss`

function queueRows(levels: Levels): unknown[][] {
  const rows = byName(levels).flatMap(({ name, queues }) =>
    (queues?.all ?? []).map(({ index, waiting, executing, seatsInUse, nextAt, seatsWaiting }) => {
      const work = queues!.workOf(seatsWaiting)
      return [
        name,
        index,
        waiting.length,
        executing,
        seatsInUse,
        seatSeconds(nextAt),
        seatsWaiting,
        seatsWaiting,
        seatSeconds(work),
      ]
    }),
  )
  return [
    [
      'PriorityLevelName',
      'Index',
      'PendingRequests',
      'ExecutingRequests',
      'SeatsInUse',
      'NextDispatchR',
      'InitialSeatsSum',
      'MaxSeatsSum',
      'TotalWorkSum',
    ],
    ...rows,
  ]
}

/** Milliseconds of the machine's own clock as upstream writes times. */
type TimeText = (monotonicMs: number) => string

function requestRows(levels: Levels, withDetails: boolean, timeOf: TimeText): unknown[][] {
  const row = (level: PriorityLevel, ticket: FairTicket, index: number) => {
    const { place, queue, flow, seats, arrivedMs, beganMs, visitor } = ticket
    const began = index < 0 ? timeOf(beganMs) : '0001-01-01T00:00:00Z'
    const of = [level.name, place.name, queue?.index ?? -1, index, flow.distinguisher]
    const cells = [...of, timeOf(arrivedMs), seats, 0, '0s', began]
    const { verb, path, namespace, name, group, version, resource, subresource } = visitor.info
    const asked = [visitor.user.name, verb, path, namespace, name, apiVersionOf(group, version), resource, subresource]
    return withDetails ? [...cells, ...asked] : cells
  }
  const rows = byName(levels).flatMap((level) => [
    ...(level.queues?.all ?? []).flatMap(({ waiting }) =>
      waiting.map((ticket, index) => row(level, ticket as FairTicket, index)),
    ),
    ...[...level.executing].map((ticket) => row(level, ticket as FairTicket, -1)),
  ])
  const head = [
    // Upstream's spelling.
    'PriorityLevelName',
    'FlowSchemaName',
    'QueueIndex',
    'RequestIndexInQueue',
    'FlowDistingsher',
    'ArriveTime',
    'InitialSeats',
    'FinalSeats',
    'AdditionalLatency',
    'StartTime',
  ]
  const details = ['UserName', 'Verb', 'APIPath', 'Namespace', 'Name', 'APIVersion', 'Resource', 'SubResource']
  return [withDetails ? [...head, ...details] : head, ...rows]
}

/**
 * What `/debug/api_priority_and_fairness/...` shows; undefined: there is no such page. Source:
 * k8s.io/apiserver/pkg/util/flowcontrol/apf_controller_debug.go.
 */
export function dump(levels: Levels, page: string, withDetails: boolean, timeOf: TimeText): string | undefined {
  if (page === 'dump_priority_levels') return table(levelRows(levels))
  if (page === 'dump_queues') return table(queueRows(levels))
  if (page === 'dump_requests') return table(requestRows(levels, withDetails, timeOf))
  return undefined
}
