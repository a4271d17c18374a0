/** HAProxy and BIRD outlive the agent, so their processes are found by their executable, which only root can run. */
import { readdirSync, readFileSync } from 'node:fs'
import { readdir, readlink, realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

/** The processes that run from this directory, including those from before it was last unpacked. */
export async function processesOf(program: string, among?: readonly number[]): Promise<number[]> {
  const parent = await realpath(dirname(program)).catch(() => undefined)
  if (parent === undefined) return []
  const pids = among ?? (await readdir('/proc')).map(Number).filter(Number.isInteger)
  // A process that has exited in the meantime has no executable.
  const programs = await Promise.all(pids.map((pid) => readlink(`/proc/${pid}/exe`).catch(() => '')))
  return pids.filter((_, index) => programs[index]!.startsWith(`${join(parent, basename(program))}/`))
}

/** The processes that were started under this name, and have this argument. */
export function processesNamed(argv0: string, argument: string, among = readdirSync('/proc').map(Number)): number[] {
  return among.filter((pid) => {
    try {
      const words = pid > 0 ? readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0') : []
      return words[0] === argv0 && words.includes(argument)
    } catch {
      // It has exited.
      return false
    }
  })
}

/** Ignores processes that have exited. */
export function signal(pids: readonly number[], name: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, name)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}
