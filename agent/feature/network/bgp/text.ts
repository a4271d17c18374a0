import { tableText } from '../../../framework/command/table-text.ts'
import type { SessionList } from './rpc.ts'
import { stateText } from './shared/sessions.ts'

/** A table of the sessions, followed by one line for each problem. Empty if BGP is not in use. */
export function sessionsText({ sessions, problems }: SessionList): string {
  const rows = sessions.map((one) => [one.peer, one.address, one.node, stateText(one), one.bfd ?? '-'])
  const failing = Map.groupBy(
    sessions.filter(({ problem }) => problem),
    ({ peer, problem }) => `${peer} ${problem}`,
  )
  return [
    ...(rows.length > 0 ? [tableText(['BGP PEER', 'ADDRESS', 'NODE', 'STATE', 'BFD'], rows)] : []),
    ...failing
      .values()
      .map((same) => `! ${same[0]!.peer} on ${same.map(({ node }) => node).join(', ')}: ${same[0]!.problem}`),
    ...problems.map(({ object, message }) => `! ${object}: ${message}`),
  ].join('\n')
}
