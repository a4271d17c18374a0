import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { basename } from 'node:path'

/** The runtime's programs that live on when the agent ends. */
export type RuntimeProgram = 'containerd' | 'containerd-shim-runc-v2'

/**
 * Command lines of the processes that run this program for us, by pid. Anybody can start a process with any command
 * line, and a container may have our folders' names within its own files. So it counts only for processes that have our
 * user in every respect and the same root directory as we: who can make one of those needs no pretence.
 */
export function runtimeProcesses(program: RuntimeProgram): Map<number, string[]> {
  const found = new Map<number, string[]>()
  for (const name of readdirSync('/proc')) {
    const words = /^\d+$/.test(name) ? runtimeCommandLine(Number(name), program) : []
    if (words.length > 0) found.set(Number(name), words)
  }
  return found
}

/** Of one process; empty when it is gone, a zombie, or not ours. */
export function runtimeCommandLine(pid: number, program: RuntimeProgram): string[] {
  const proc = `/proc/${pid}`
  try {
    // What an upgrade has replaced still runs from the file that was removed.
    if (basename(readlinkSync(`${proc}/exe`).replace(/ \(deleted\)$/, '')) !== program) return []
    const users = /^Uid:\t(.+)$/m.exec(readFileSync(`${proc}/status`, 'latin1'))![1]!.split('\t')
    if (users.some((uid) => Number(uid) !== process.geteuid!())) return []
    const [root, own] = [statSync(`${proc}/root`), statSync('/')]
    if (root.dev !== own.dev || root.ino !== own.ino) return []
    return readFileSync(`${proc}/cmdline`, 'utf8').split('\0').slice(0, -1)
  } catch {
    // It has ended meanwhile, or belongs to somebody whom we may not look at.
    return []
  }
}
