/** Follows a restart of the unit until the node is ready. */
import { printable } from '../../../mesh/logger/printable.ts'
import { tryProgram } from '../../../mesh/program/program.ts'
import { lastJoinRefusal } from '../../framework/command/no-node.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { type NodeStatus, readStatus } from '../../framework/status.ts'
import { readUnitState, type UnitState } from './install.ts'

/** Shorter than the unit's RestartSec, so that a failed start is seen before the next one. */
const pollMs = 300

/** `previous` is the invocation before the restart, whose agent may still respond and be ready. */
function startPhase(unit: UnitState, previous: string): 'pending' | 'starting' | 'started' | 'failed' {
  if (!unit.Job && ['failed', 'inactive'].includes(unit.ActiveState)) return 'failed'
  if (unit.InvocationID === previous) return 'pending'
  if (unit.SubState.startsWith('auto-restart') && unit.Result !== 'success') return 'failed'
  return unit.ActiveState === 'active' ? 'started' : 'starting'
}

export interface Start {
  directory: DataDirectory
  /** The result of `restartUnit`. */
  previous: string
  timeoutMs: number
  report(line: string): void
}

/** Throws with the reason if the agent exits or the time is over. The unit stays enabled in both cases. */
export async function untilReady({ directory, previous, timeoutMs, report }: Start): Promise<NodeStatus> {
  const deadlineMs = performance.now() + timeoutMs
  for (let shown = ''; ; await Bun.sleep(pollMs)) {
    const unit = await readUnitState()
    const phase = startPhase(unit, previous)
    if (phase === 'failed') {
      const logged = unit.InvocationID === previous ? undefined : await loggedError(unit.InvocationID)
      const reason = logged ?? lastJoinRefusal(directory.root) ?? `its service stopped (${unit.Result})`
      throw new Error(
        `the node did not start: ${printable(reason)}. The service stays installed: see journalctl -u skein`,
      )
    }
    // A starting agent can be too busy to respond.
    const status = phase === 'pending' ? undefined : await readStatus(directory.statusSocket).catch(() => undefined)
    if (phase === 'started' && status?.ready) return status
    const awaited = awaitedText(status)
    if (performance.now() > deadlineMs)
      throw new Error(`the node is not ready in time, and keeps trying (see skein status). It is ${awaited}`)
    if (awaited !== shown) report(awaited)
    shown = awaited
  }
}

function awaitedText(status: NodeStatus | undefined): string {
  const unready = status?.parts.filter(({ state }) => state !== 'ready') ?? []
  const part = unready.find(({ state }) => state === 'failed') ?? unready[0]
  return printable(`waiting for ${part?.name ?? 'the agent'}${part?.message ? `: ${part.message}` : ''}`)
}

/** The line with which the agent exited. */
async function loggedError(invocation: string): Promise<string | undefined> {
  // The machine may have no journal.
  const journal = (...args: string[]) =>
    tryProgram(['journalctl', ...args], { timeoutMs: 10_000 }).catch(() => undefined)
  await journal('--sync')
  const result = await journal('--output=cat', '--lines=50', `_SYSTEMD_INVOCATION_ID=${invocation}`)
  return [...(result?.stdout ?? '').matchAll(/^skein: (.+)$/gm)].at(-1)?.[1]
}
