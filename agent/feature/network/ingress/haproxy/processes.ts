import { readdir } from 'node:fs/promises'
import { processesOf, signal } from '../../../../payload/processes.ts'
import { programDirectory } from './paths.ts'

/** The one with the fewest connections. */
export async function leastBusy(pids: readonly number[]): Promise<number> {
  const counts = await Promise.all(pids.map(async (pid) => (await readdir(`/proc/${pid}/fd`).catch(() => [])).length))
  return pids[counts.indexOf(Math.min(...counts))]!
}

/** Terminates all HAProxy processes, when the node is uninstalled or its proxy is disabled. */
export async function endProxy(program: string): Promise<void> {
  signal(await processesOf(program), 'SIGTERM')
}

export const uninstallBeforePods = ({ network }: { network: string }): Promise<void> =>
  endProxy(programDirectory(network))
