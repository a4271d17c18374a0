import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { processesOf, signal } from '../../../../payload/processes.ts'
import { programDirectory } from './paths.ts'

/** The one with the fewest connections. */
export async function leastBusy(pids: readonly number[]): Promise<number> {
  const counts = await Promise.all(pids.map(async (pid) => (await readdir(`/proc/${pid}/fd`).catch(() => [])).length))
  return pids[counts.indexOf(Math.min(...counts))]!
}

/** The states of the threads that have not exited. Empty once the process has closed its sockets. */
export async function threadStates(pid: number): Promise<string[]> {
  // The process or any thread may exit at any moment.
  const threads = await readdir(`/proc/${pid}/task`).catch(() => [])
  const lines = await Promise.all(
    threads.map((id) => readFile(`/proc/${pid}/task/${id}/stat`, 'latin1').catch(() => '')),
  )
  return lines.flatMap((line) => /\) ([^ZX]) [^)]*$/.exec(line)?.[1] ?? [])
}

/** From the environment with which the process was started. Undefined if it has exited. */
export async function variableOf(pid: number, name: string): Promise<string | undefined> {
  const variables = (await readFile(`/proc/${pid}/environ`, 'latin1').catch(() => '')).split('\0')
  return variables.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1)
}

/** The process with the newest admin socket. It is found by its environment, because a hung one answers nothing. */
export async function newestProcess(
  program: string,
  directory: string,
): Promise<{ pid: number; socketPath: string } | undefined> {
  let newest: { pid: number; socketPath: string; mtimeMs: number } | undefined
  for (const pid of await processesOf(program)) {
    const socketPath = join(directory, (await variableOf(pid, 'ADMIN_SOCKET')) ?? 'none')
    // The socket of a retired process is deleted.
    const { mtimeMs } = await stat(socketPath).catch(() => ({ mtimeMs: 0 }))
    if (mtimeMs > (newest?.mtimeMs ?? 0)) newest = { pid, socketPath, mtimeMs }
  }
  return newest
}

/**
 * Kills a hung process, and the retired ones that are stopped too, so that their clients connect again. Resolves when
 * the ports are free, or after 5 s.
 */
export async function killHung(program: string, hung: number): Promise<void> {
  for (const pid of await processesOf(program))
    if (pid === hung || (await threadStates(pid)).includes('T')) signal([pid], 'SIGKILL')
  for (let tries = 0; tries < 250 && (await threadStates(hung)).length > 0; tries++) await Bun.sleep(20)
}

/** Terminates all HAProxy processes, when the node is uninstalled or its proxy is disabled. */
export async function endProxy(program: string): Promise<void> {
  signal(await processesOf(program), 'SIGTERM')
}

export const uninstallBeforePods = ({ network }: { network: string }): Promise<void> =>
  endProxy(programDirectory(network))
