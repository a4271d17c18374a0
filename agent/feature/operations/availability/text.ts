/** The first part of `skein health --past`. Pure. */
import { printable } from '../../../../mesh/logger/printable.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import {
  type AvailabilityReport,
  hasSeveralSites,
  lengthText,
  outagesOf,
  percentText,
  subjectText,
} from './shared/report.ts'

const maxRows = 15

function limitedTable(heads: string[], rows: string[][], isFull: boolean): string {
  const shown = isFull ? rows : rows.slice(0, maxRows)
  const more = rows.length > shown.length ? `\n... and ${rows.length - shown.length} more: add --all` : ''
  return tableText(heads, shown) + more
}

export function availabilityText({ subjects, notes }: AvailabilityReport, isFull = false): string {
  const showsSite = hasSeveralSites(subjects)
  const shares = subjects.map((one) => [
    subjectText(one, showsSite),
    percentText(one.availability),
    String(one.outageCount),
    lengthText(one.downSeconds),
    lengthText(one.unknownSeconds),
    one.since.slice(0, 10),
  ])
  const outages = outagesOf(subjects).map(({ since, until, seconds, subject, cause }) => [
    `${since.slice(0, 19).replace('T', ' ')} UTC`,
    lengthText(seconds) + (until ? '' : ' so far'),
    subjectText(subject, showsSite),
    cause,
  ])
  const shareHeads = ['ADDRESS OR WORKLOAD', 'AVAILABLE', 'OUTAGES', 'DOWN', 'UNKNOWN', 'SINCE']
  return [
    shares.length > 0
      ? `Availability in the last 30 days:\n${limitedTable(shareHeads, shares, isFull)}`
      : 'no address or workload was recorded in the last 30 days',
    outages.length > 0 && `Outages:\n${limitedTable(['BEGAN', 'LASTED', 'OF', 'CAUSE'], outages, isFull)}`,
    notes.map((note) => `Unknown: ${printable(note)}`).join('\n'),
  ]
    .filter(Boolean)
    .join('\n\n')
}
