import { statSync } from 'node:fs'
import { streamProgram } from '../../../../mesh/program/program.ts'
import { AdminRefusal, type RequestOf } from '../../../framework/admin-rpc.ts'
import { linesOf } from '../../../framework/admin-socket/client.ts'
import { leadsToJournal } from '../../../framework/logging/journal.ts'
import type { agentLogCall } from './rpc.ts'

/** Reads this agent's log from the journal, or from the file that is its standard error. */
export async function* agentLog(
  { lines, ageMs, follow }: RequestOf<typeof agentLogCall>,
  signal: AbortSignal,
  file = `/proc/${process.pid}/fd/2`,
): AsyncGenerator<Uint8Array> {
  const sinceMs = ageMs === undefined ? 0 : Math.max(0, Date.now() - ageMs)
  const following = follow ? ['--follow'] : []
  if (statSync(file).isFile()) {
    let isRecent = ageMs === undefined
    for await (const line of linesOf(streamProgram(['tail', `--lines=${lines ?? '+1'}`, ...following, file], signal))) {
      isRecent ||= Date.parse(/"time":"([^"]+)/.exec(line)?.[1] ?? '') >= sinceMs
      if (isRecent) yield Buffer.from(`${line}\n`)
    }
  } else if (leadsToJournal(2, process.env)) {
    const since = ageMs === undefined ? [] : [`--since=@${Math.floor(sinceMs / 1000)}`]
    const format = ['--quiet', '--all', '--no-pager', '--output=cat', `--lines=${lines ?? 'all'}`]
    yield* streamProgram(['journalctl', '--unit=skein.service', ...format, ...since, ...following], signal)
  } else throw new AdminRefusal('this agent logs neither to the journal nor to a file: run it with skein install')
}
