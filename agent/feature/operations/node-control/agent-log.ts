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
  let command = ['tail', `--lines=${lines ?? '+1'}`, file]
  let isRecent = ageMs === undefined
  if (!statSync(file).isFile()) {
    if (!leadsToJournal(2, process.env))
      throw new AdminRefusal('this agent logs neither to the journal nor to a file: run it with skein install')
    // With both --since and --lines, systemd 252 prints the first lines instead of the last.
    const range = lines === undefined ? ['--lines=all', `--since=@${Math.floor(sinceMs / 1000)}`] : [`--lines=${lines}`]
    command = ['journalctl', '--unit=skein.service', '--quiet', '--all', '--no-pager', '--output=cat', ...range]
    isRecent ||= lines === undefined
  }
  for await (const line of linesOf(streamProgram(follow ? [...command, '--follow'] : command, signal))) {
    isRecent ||= Date.parse(/"time":"([^"]+)/.exec(line)?.[1] ?? '') >= sinceMs
    if (isRecent) yield Buffer.from(`${line}\n`)
  }
}
