import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** What all in a cgroup have used: processor time since it was made, and the memory that it cannot easily give back. */
export interface CgroupUsage {
  cpuNanos: number
  workingSetBytes: number
}

/** Where a cgroup lies in the hierarchy of each of the two controllers; with version 2 that is the same. */
export interface UsageDirectories {
  cpu: string
  memory: string
}

/** Of a container: each runtime puts its id in a name of its own. Undefined where it is gone, or nothing is counted. */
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
      return { cpuNanos: Number(read(cpu, 'cpuacct.usage')), workingSetBytes: Math.max(0, used - inactive) }
    }
    const inactive = numberIn(read(memory, 'memory.stat'), 'inactive_file')
    const used = Number(read(memory, 'memory.current'))
    return {
      cpuNanos: numberIn(read(cpu, 'cpu.stat'), 'usage_usec') * 1000,
      workingSetBytes: Math.max(0, used - inactive),
    }
  } catch {
    // It ended meanwhile, or the kernel has no such controller.
    return undefined
  }
}

/** Of a line `name 123`; throws when there is none. */
function numberIn(text: string, name: string): number {
  const at = `\n${text}`.indexOf(`\n${name} `)
  if (at === -1) throw new Error(`the kernel tells no ${name}`)
  return Number.parseInt(text.slice(at + name.length + 1), 10)
}
