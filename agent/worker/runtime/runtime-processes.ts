import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { basename } from 'node:path'

/** The runtime's programs that outlive the agent. */
export type RuntimeProgram = 'containerd' | 'containerd-shim-runc-v2'

/**
 * The command lines of this agent's processes of `program`, by PID. Anybody can forge a command line, and a container
 * may contain the same paths. So only processes with the agent's user IDs and root directory count: whoever can start
 * one of those already has the agent's privileges.
 */
export function runtimeProcesses(program: RuntimeProgram): Map<number, string[]> {
  const found = new Map<number, string[]>()
  for (const name of readdirSync('/proc')) {
    const words = /^\d+$/.test(name) ? runtimeCommandLine(Number(name), program) : []
    if (words.length > 0) found.set(Number(name), words)
  }
  return found
}

/** The command line of one process; empty if it is gone, a zombie, or not this agent's. */
export function runtimeCommandLine(pid: number, program: RuntimeProgram): string[] {
  const proc = `/proc/${pid}`
  try {
    // After an upgrade, the old process still runs from the deleted file.
    if (basename(readlinkSync(`${proc}/exe`).replace(/ \(deleted\)$/, '')) !== program) return []
    const users = /^Uid:\t(.+)$/m.exec(readFileSync(`${proc}/status`, 'latin1'))![1]!.split('\t')
    if (users.some((uid) => Number(uid) !== process.geteuid!())) return []
    const [root, own] = [statSync(`${proc}/root`), statSync('/')]
    if (root.dev !== own.dev || root.ino !== own.ino) return []
    return readFileSync(`${proc}/cmdline`, 'utf8').split('\0').slice(0, -1)
  } catch {
    // The process has exited, or is not accessible.
    return []
  }
}

/** Kills the process if it is a container that was created but never started. An interrupted start can leave one behind. */
export function killIfUnstarted(pid: number): void {
  try {
    if (readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('runc:[')) process.kill(pid, 'SIGKILL')
  } catch {
    // The process has exited.
  }
}

/** Kills containerd and its shims if their command lines name one of these directories. */
export function killRuntime(directories: string[]): void {
  const processes = [...runtimeProcesses('containerd'), ...runtimeProcesses('containerd-shim-runc-v2')]
  for (const [pid, words] of processes) {
    if (!words.some((word) => directories.some((directory) => word.startsWith(`${directory}/`)))) continue
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // Gone meanwhile.
    }
  }
}
