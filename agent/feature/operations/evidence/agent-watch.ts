import { within } from '../../../../mesh/clock/deadline.ts'
import { recentLogLines } from '../../../framework/logging/recent-lines.ts'
import type { HungAgent } from '../../sites/fencing/index.ts'
import { type AgentRun, causeOfStop, currentRun, endingOf, writeRun } from './agent-run.ts'
import type { EvidenceExchange } from './exchange.ts'

/** How long a stopping agent waits for its holder. */
const sendTimeoutMs = 2000

function linesWith(error: unknown): string[] {
  if (error === undefined) return recentLogLines()
  const frames = error instanceof Error ? (error.stack?.split('\n').slice(String(error).split('\n').length) ?? []) : []
  return [...recentLogLines(), String(error), ...frames.slice(0, 8)]
}

/** Records the end of the previous run and, later, of this one. Call the returned function while the links are still open. */
export async function watchAgent(
  file: string,
  exchange: EvidenceExchange,
  nowMs: () => number,
  signal: AbortSignal,
  hungAgent?: HungAgent,
): Promise<() => Promise<void>> {
  const run = currentRun()
  // There is no file before the first start.
  const previous: AgentRun | undefined = await Bun.file(file)
    .json()
    .catch(() => undefined)
  if (previous) {
    const restartedMs = nowMs()
    const ending = await endingOf(previous, run, restartedMs)
    if (hungAgent?.pid === previous.pid) ending.lines = [...(ending.lines ?? []), hungAgent.reason]
    await exchange.record({ id: previous.id, restartedMs, ...ending })
  }
  writeRun(file, run)

  const crashed = (error: unknown): void =>
    writeRun(file, { ...run, ending: { cause: 'crashed', atMs: nowMs(), lines: linesWith(error) } })
  // The listeners of `trackCrashes` come next, and end the process.
  process.prependListener('uncaughtException', crashed).prependListener('unhandledRejection', crashed)

  const report = async (): Promise<void> => {
    const cause = await causeOfStop(signal.reason)
    const ending = { cause, atMs: nowMs(), lines: cause === 'failed' ? linesWith(signal.reason) : [] }
    writeRun(file, { ...run, ending })
    const sent = exchange.record({ id: run.id, ...ending }).then(() => exchange.sender.runNow())
    // A record that is late is sent after the next start.
    await within(sendTimeoutMs, sent, () => new Error('late')).catch(() => {})
  }
  let reported: Promise<void> | undefined
  const reportOnce = (): Promise<void> => (reported ??= report())
  // Runs while the later features stop, so it seldom delays the exit.
  signal.addEventListener('abort', reportOnce)
  return async () => {
    await reportOnce()
    process.off('uncaughtException', crashed).off('unhandledRejection', crashed)
  }
}
