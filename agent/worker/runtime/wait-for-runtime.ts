/** Commands wait for a container runtime that is restarting, as it does after a crash and for a site's first download limit. */

import { systemClock } from '../../../mesh/clock/clock.ts'
import { AdminRefusal } from '../../framework/admin-rpc.ts'
import { type RuntimeConnection, runtimeMessage } from './connection.ts'

const pollIntervalMs = 100
const maxAttempts = 3

export interface RestartingRuntime {
  connection: RuntimeConnection
  /** The embedded runtime. Its process ID changes with each restart. */
  containerd?: { readonly pid: number }
}

/** Why the runtime does not respond, or undefined if it does. */
function problemOf({ runtime }: RuntimeConnection): Promise<string | undefined> {
  return runtime.status({}, { timeoutMs: 5000 }).then(() => undefined, runtimeMessage)
}

async function waitForRuntime(connection: RuntimeConnection, timeoutMs: number): Promise<void> {
  const deadlineMs = systemClock.monotonicMs() + timeoutMs
  for (let problem = await problemOf(connection); problem !== undefined; problem = await problemOf(connection)) {
    if (systemClock.monotonicMs() > deadlineMs) {
      throw new AdminRefusal(
        `the container runtime has not responded for ${timeoutMs / 1000} s (${problem}): see skein status and the node's log`,
      )
    }
    await Bun.sleep(pollIntervalMs)
  }
}

/**
 * Runs `work` once the runtime responds, and again if a restart interrupts it, so `work` must be safe to repeat. Rejects with
 * AdminRefusal if the runtime stays away for `timeoutMs`.
 */
export async function withRunningRuntime<Result>(
  { connection, containerd }: RestartingRuntime,
  work: () => Promise<Result>,
  timeoutMs: number = 60_000,
): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    await waitForRuntime(connection, timeoutMs)
    const pid = containerd?.pid
    try {
      return await work()
    } catch (error) {
      const wasInterrupted = (await problemOf(connection)) !== undefined || containerd?.pid !== pid
      if (!wasInterrupted || attempt === maxAttempts) throw error
    }
  }
}
