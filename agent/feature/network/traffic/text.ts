import { tableText } from '../../../framework/command/table-text.ts'
import { type DayUsage, megabytesText, type NodeTraffic, purposes, totalOf } from './usage.ts'

/** A table with a row for each node and day, followed by the nodes' errors. */
export function trafficText(nodes: readonly NodeTraffic[]): string {
  const cells = (day: DayUsage) =>
    purposes.map((purpose) => `${megabytesText(day[purpose].sentBytes)} / ${megabytesText(day[purpose].receivedBytes)}`)
  const rows = nodes.flatMap(({ node, days, budgetBytes }) =>
    days.map((day) => {
      const budget = budgetBytes === undefined ? '' : ` of ${megabytesText(budgetBytes)}`
      return [node, day.date, ...cells(day), megabytesText(totalOf(day)) + budget]
    }),
  )
  return [
    'Traffic outside the local network, in MB sent / received:',
    tableText(['NODE', 'DAY (UTC)', ...purposes.map((purpose) => purpose.toUpperCase()), 'TOTAL'], rows),
    ...nodes.flatMap(({ node, error }) => (error === undefined ? [] : `! ${node}: ${error}`)),
  ].join('\n')
}
