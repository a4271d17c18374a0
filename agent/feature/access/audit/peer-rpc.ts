import { PeerStream } from '../../../framework/peer-rpc.ts'
import { type EventQuery, parseQuery, queryText } from './event-query.ts'
import { caughtUp, type TimedLine } from './own-events.ts'

/** Each line is an event's time, a space and the event. An empty line separates stored events from new ones. */
export const eventStream = new PeerStream<EventQuery, TimedLine | typeof caughtUp>({
  purpose: 'audit-events',
  openTimeoutMs: 5000,
  // Far above an event with the largest request and response bodies.
  maxLineBytes: 64 * 1024 * 1024,
  encodeRequest: (query) => ({ query: queryText(query) }),
  decodeRequest: ({ query = '{}' }) => parseQuery(JSON.parse(query)),
  encodeItem: (event) => (event === caughtUp ? '' : `${event.time} ${event.line}`),
  decodeItem(line) {
    const space = line.indexOf(' ')
    return line === '' ? caughtUp : { time: line.slice(0, space), line: line.slice(space + 1) }
  },
})
