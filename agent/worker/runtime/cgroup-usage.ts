import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** A cgroup's cumulative CPU time and its working set memory. */
export interface CgroupUsage {
  cpuNanos: number
  workingSetBytes: number
  /** Only with cgroup v1. With v2, the kernel kills all of a container's processes together. */
  oomKills?: number
}

/** A cgroup's directories in the CPU and memory hierarchies; identical in cgroup v2. */
export interface UsageDirectories {
  cpu: string
  memory: string
}

/**
 * Finds a container's cgroup by its ID, since each runtime names it differently. Undefined if it is gone or has no
 * counters.
 */
export function readContainerUsage(
  pod: UsageDirectories,
  containerId: string,
  version: 1 | 2,
): CgroupUsage | undefined {
  try {
    const name = readdirSync(pod.cpu).find((one) => one.includes(containerId))
    if (name === undefined) return undefined
    const [cpu, memory] = [join(pod.cpu, name), join(pod.memory, name)]
    const read = (folder: string, file: string) => readFileSync(join(folder, file), 'latin1')
    if (version === 1) {
      const inactive = numberIn(read(memory, 'memory.stat'), 'total_inactive_file')
      const used = Number(read(memory, 'memory.usage_in_bytes'))
      const oomKills = numberIn(read(memory, 'memory.oom_control'), 'oom_kill')
      return { cpuNanos: Number(read(cpu, 'cpuacct.usage')), workingSetBytes: Math.max(0, used - inactive), oomKills }
    }
    const inactive = numberIn(read(memory, 'memory.stat'), 'inactive_file')
    const used = Number(read(memory, 'memory.current'))
    return {
      cpuNanos: numberIn(read(cpu, 'cpu.stat'), 'usage_usec') * 1000,
      workingSetBytes: Math.max(0, used - inactive),
    }
  } catch {
    // The container has exited, or the kernel lacks the controller.
    return undefined
  }
}

/** Parses a line `name 123`; throws if there is none. */
function numberIn(text: string, name: string): number {
  const at = `\n${text}`.indexOf(`\n${name} `)
  if (at === -1) throw new Error(`the kernel does not report ${name}`)
  return Number.parseInt(text.slice(at + name.length + 1), 10)
}
