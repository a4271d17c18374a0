import { isTrue } from '../request/query.ts'
import type { RequestInfo } from '../request/request-info.ts'

/** The number of listed objects that cost one seat. Source: k8s.io/apiserver/pkg/util/flowcontrol/request/config.go. */
const objectsPerSeat = 100

/** The most objects that the response can contain. 0 if the request is not a list. */
export function estimateListSize({ verb, name, query }: RequestInfo, count: () => number): number {
  const isInitial =
    verb === 'watch' && (!(Number(query.get('resourceVersion')) > 0) || isTrue(query, 'sendInitialEvents'))
  if ((verb !== 'list' && !isInitial) || name !== '') return 0
  const asked = Number(query.get('limit'))
  // A zero or negative limit means no limit.
  const limit = asked > 0 ? asked : Number.POSITIVE_INFINITY
  return Math.min(limit, count())
}

export function seatsFor(objects: number, widest: number): number {
  return Math.max(1, Math.min(widest, Math.ceil(objects / objectsPerSeat)))
}

/** Whether the list needs more than one chunk. */
export const isLong = (objects: number) => objects > objectsOfPiece

const readingUs = 40
const writingUs = 200
/** The cost of finding one object and writing it into the first chunk. */
const objectUs = 2
const objectsOfPiece = 100

/** The estimated microseconds that a request runs before it first waits or has written its first chunk. */
export function costOf({ verb }: RequestInfo, objects: number): number {
  const isRead = verb === 'get' || verb === 'list' || verb === 'watch'
  return (isRead ? readingUs : writingUs) + Math.min(objects, objectsOfPiece) * objectUs
}
