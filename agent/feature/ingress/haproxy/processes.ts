/** HAProxy's processes outlive the agent, so they are found by their program, which only root can get at. */
import { readdir, readlink, realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

/** Those that run from this directory, or ran from it before it was unpacked anew. */
export async function proxyProcesses(program: string, among?: readonly number[]): Promise<number[]> {
  const parent = await realpath(dirname(program)).catch(() => undefined)
  if (parent === undefined) return []
  const pids = among ?? (await readdir('/proc')).map(Number).filter(Number.isInteger)
  // One that has ended meanwhile has none.
  const programs = await Promise.all(pids.map((pid) => readlink(`/proc/${pid}/exe`).catch(() => '')))
  return pids.filter((_, index) => programs[index]!.startsWith(`${join(parent, basename(program))}/`))
}

/** SIGUSR1: it takes no more connections, and ends with its last one. SIGTERM: at once. */
export function signal(pids: readonly number[], name: 'SIGUSR1' | 'SIGTERM'): void {
  for (const pid of pids) {
    try {
      process.kill(pid, name)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}

/** The one with the fewest connections. */
export async function leastBusy(pids: readonly number[]): Promise<number> {
  const counts = await Promise.all(pids.map(async (pid) => (await readdir(`/proc/${pid}/fd`).catch(() => [])).length))
  return pids[counts.indexOf(Math.min(...counts))]!
}

/** For a node that is removed. */
export async function endProxy(program: string): Promise<void> {
  signal(await proxyProcesses(program), 'SIGTERM')
}
