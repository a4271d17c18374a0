import { isTrue } from '../request/query.ts'
import type { RequestInfo } from '../request/request-info.ts'

/** Objects of a list that are worth a seat. Source: k8s.io/apiserver/pkg/util/flowcontrol/request/config.go. */
const objectsPerSeat = 100

/** How many objects the answer may have; 0: it is no list. */
export function objectsListed({ verb, name, query }: RequestInfo, count: () => number): number {
  const isInitial =
    verb === 'watch' && (!(Number(query.get('resourceVersion')) > 0) || isTrue(query, 'sendInitialEvents'))
  if ((verb !== 'list' && !isInitial) || name !== '') return 0
  const asked = Number(query.get('limit'))
  // Less than none is no limit.
  const limit = asked > 0 ? asked : Number.POSITIVE_INFINITY
  return Math.min(limit, count())
}

export function seatsFor(objects: number, widest: number): number {
  return Math.max(1, Math.min(widest, Math.ceil(objects / objectsPerSeat)))
}

/** More than go with a first piece. */
export const isLong = (objects: number) => objects > objectsOfPiece

const readingUs = 40
const writingUs = 200
/** Looking for it, and its part of the first piece. */
const objectUs = 2
const objectsOfPiece = 100

/** What a request takes of the thread before it waits for something, or has written the first piece of its answer. */
export function costOf({ verb }: RequestInfo, objects: number): number {
  const isRead = verb === 'get' || verb === 'list' || verb === 'watch'
  return (isRead ? readingUs : writingUs) + Math.min(objects, objectsOfPiece) * objectUs
}
