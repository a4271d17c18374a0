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
