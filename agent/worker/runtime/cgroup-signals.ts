import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Ignores that a cgroup or a process has gone meanwhile. */
function unlessGone<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch (error) {
    if (['ENOENT', 'ENODEV', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}

export function processesBelow(cgroup: string): number[] {
  const own = unlessGone(() => readFileSync(join(cgroup, 'cgroup.procs'), 'utf8').split('\n')) ?? []
  const entries = unlessGone(() => readdirSync(cgroup, { withFileTypes: true })) ?? []
  const below = entries.flatMap((entry) => (entry.isDirectory() ? processesBelow(join(cgroup, entry.name)) : []))
  return [...own.map(Number).filter((pid) => pid > 0), ...below]
}

/** Sends SIGKILL to every process, without waiting: one that is blocked in frozen I/O exits later, but runs no more code. */
export function killWithoutWaiting(cgroup: string): void {
  const killed = new Set<number>()
  for (;;) {
    const found = processesBelow(cgroup).filter((pid) => !killed.has(pid))
    if (found.length === 0) return
    for (const pid of found) {
      killed.add(pid)
      unlessGone(() => process.kill(pid, 'SIGKILL'))
    }
  }
}

/** Sends SIGTERM to every process, and waits until they have exited or the grace period is over. */
export async function terminate(cgroup: string, graceMs: number): Promise<void> {
  const deadlineMs = performance.now() + graceMs
  const signalled = new Set(processesBelow(cgroup))
  for (const pid of signalled) unlessGone(() => process.kill(pid, 'SIGTERM'))
  while (performance.now() < deadlineMs && processesBelow(cgroup).some((pid) => signalled.has(pid)))
    await Bun.sleep(100)
}
