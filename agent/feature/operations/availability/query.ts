import type { PeerResult } from '../../../framework/peer-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import { mergeRecords, type NodeRecord } from './merge.ts'
import type { RecordResponse } from './peer-rpc.ts'
import { parseTrack, type RecordedSubject, windowMs } from './record.ts'
import type { AvailabilityReport } from './shared/report.ts'

const maxNamed = 5
const parseResponse = field.object({ tracks: field.array(parseTrack), isFull: field.boolean })

function namesText(names: readonly string[]): string {
  const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : ''
  return names.slice(0, maxNamed).join(', ') + more
}

/** Pure. @param asked the names of all nodes that should have responded */
export function reportOf(
  results: readonly PeerResult<RecordResponse>[],
  asked: readonly string[],
  isShown: (subject: RecordedSubject) => boolean,
  nowMs: number,
): AvailabilityReport {
  const records = results.flatMap((result): (NodeRecord & { isFull: boolean })[] => {
    if (result.error) return []
    const { tracks, isFull } = parseResponse(result.response, '')
    return [{ node: result.peer.name, isFull, tracks: tracks.filter(({ subject }) => !subject || isShown(subject)) }]
  })
  const missing = asked.filter((name) => !records.some(({ node }) => node === name))
  const full = records.filter(({ isFull }) => isFull).map(({ node }) => node)
  const notes = [
    missing.length > 0 && `the records of ${namesText(missing)} are missing (unreachable or starting)`,
    full.length > 0 && `the record is full on ${namesText(full)}, so some addresses or workloads are left out`,
  ]
  return {
    since: new Date(nowMs - windowMs).toISOString(),
    until: new Date(nowMs).toISOString(),
    subjects: mergeRecords(records, nowMs - windowMs, nowMs),
    notes: notes.filter((note) => note !== false),
  }
}
