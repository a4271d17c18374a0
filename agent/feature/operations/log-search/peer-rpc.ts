import { PeerStream } from '../../../framework/peer-rpc.ts'
import { FieldError, field, type ObjectOf } from '../../../framework/request-schema.ts'
import type { Query } from './query.ts'

function time(value: unknown, path: string): number {
  const timeUs = field.number(value, path)
  if (!Number.isSafeInteger(timeUs) || timeUs < 0) throw new FieldError(`the field ${path} is not a time`)
  return timeUs
}

const lineFields = {
  timeUs: time,
  pod: field.string,
  container: field.string,
  restarts: field.number,
  stream: field.string,
  text: field.string,
}

const summaryFields = {
  /** The selected pods have log files on the node. */
  hasLogs: field.boolean,
  /** Matching lines up to this time did not fit. */
  cutoffUs: field.optional(time),
  isTimedOut: field.boolean,
  damagedFiles: field.number,
  /** Lines up to this time were deleted before they expired. */
  purgedUntilUs: field.optional(time),
}

/** The node that asks adds the name of the node, so that no node can speak for another. */
export type NodeLine = ObjectOf<typeof lineFields>
export type ScanSummary = ObjectOf<typeof summaryFields>
/** Each scan gives its lines, the oldest first, and then its summary. */
export type NodeItem = { line?: NodeLine; summary?: ScanSummary }

/** How long a node scans, including its wait for other searches. */
export const scanLimitMs = 10_000
/** A node that follows sends a summary at least this often. */
export const heartbeatMs = 30_000

const item = field.object({
  line: field.optional(field.object(lineFields)),
  summary: field.optional(field.object(summaryFields)),
})

export const searchStream = new PeerStream<Query, NodeItem>({
  purpose: 'log-search',
  openTimeoutMs: 5000,
  // 16 KiB of text, if JSON has to escape every byte.
  maxLineBytes: 100 * 1024,
  encodeRequest: (query) => ({ query: JSON.stringify(query) }),
  decodeRequest: ({ query }) => JSON.parse(query!),
  encodeItem: (one) => JSON.stringify(one),
  decodeItem: (line) => item(JSON.parse(line), ''),
})
