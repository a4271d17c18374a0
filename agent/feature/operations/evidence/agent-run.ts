/** Finds out why a run of the agent ended. A file describes the current run, and the next start reads it. */
import { readFileSync, rmSync } from 'node:fs'
import { uptime } from 'node:os'
import { writeAtomicallySync } from '../../../../mesh/file/atomic-file.ts'
import { tryProgram } from '../../../../mesh/program/program.ts'
import { StopRequested } from '../../../framework/command/signal.ts'
import { RestartRequested } from '../upgrade/index.ts'
import type { Cause, Evidence } from './record.ts'

export type Ending = Pick<Evidence, 'cause' | 'atMs' | 'lines'>

/** A stored format: fields are only added. */
export interface AgentRun {
  id: string
  bootId: string
  pid: number
  uptimeSeconds: number
  ending?: Ending
}

export const currentRun = (): AgentRun => ({
  id: crypto.randomUUID(),
  bootId: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
  pid: process.pid,
  uptimeSeconds: uptime(),
})

/** Synchronous, because it is also called while the process exits. Never throws. */
export function writeRun(file: string, run: AgentRun): void {
  try {
    writeAtomicallySync(file, JSON.stringify(run), { sync: 'content' })
  } catch {
    try {
      // The disk is full. An outdated file would make the next start report a wrong cause.
      rmSync(file, { force: true })
    } catch {
      // The disk is read-only, which has a warning of its own.
    }
  }
}

/** Empty if the host lacks the program. */
const outputOf = (...command: string[]): Promise<string> =>
  tryProgram(command, { timeoutMs: 2000 }).then(
    ({ stdout }) => stdout,
    () => '',
  )

/** The recorded end of the previous run, or else what the kernel knows about it. */
export async function endingOf(
  previous: AgentRun,
  current: AgentRun,
  nowMs: number,
  readKernelLog = () => outputOf('dmesg'),
): Promise<Ending> {
  if (previous.ending) return previous.ending
  if (previous.bootId !== current.bootId) return { cause: 'power', atMs: nowMs, lines: [] }
  for (const line of (await readKernelLog()).split('\n')) {
    const seconds = Number.parseFloat(line.slice(1))
    // An earlier process may have had the same ID.
    if (line.includes(`Killed process ${previous.pid} `) && seconds >= previous.uptimeSeconds)
      return { cause: 'oom', atMs: nowMs - (current.uptimeSeconds - seconds) * 1000, lines: [line] }
  }
  return { cause: 'killed', atMs: nowMs, lines: [] }
}

/** @param reason of the node's abort signal; undefined if an essential feature could not start */
export async function causeOfStop(
  reason: unknown,
  readSystemState = () => outputOf('systemctl', 'is-system-running'),
): Promise<Cause> {
  if (reason instanceof RestartRequested) return 'restarted'
  if (!(reason instanceof StopRequested)) return 'failed'
  return (await readSystemState()).trim() === 'stopping' ? 'shutdown' : 'stopped'
}
