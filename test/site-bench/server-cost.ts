/** What Skein costs on one lab server. Everything is read from the kernel, which does not wake the agent. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { shellOn } from '../lab/faults/server.ts'
import { installedData, RealServer } from '../lab/real-server.ts'
import type { Server } from '../lab/server.ts'

const clockTicksPerSecond = 100

export interface ProcessCost {
  name: string
  /** Includes the programs that it has waited for, such as runc and btrfs. */
  cpuSeconds: number
  memoryBytes: number
}

/** Empty if the process has exited. */
function orEmpty(read: () => string): string {
  try {
    return read()
  } catch {
    return ''
  }
}

const procFile = (pid: string, name: string): string => orEmpty(() => readFileSync(`/proc/${pid}/${name}`, 'latin1'))
const networkOf = (pid: string): string => orEmpty(() => readlinkSync(`/proc/${pid}/ns/net`))

/**
 * The processes in the server's network namespace, by pid: the agent, its guard and mirror process, containerd, the shims and HAProxy. Pods have their own.
 * PSS would divide the executable's pages among the lab's servers, so each mapped part of a file counts once for each server.
 */
export function processCosts(server: Server): Map<string, ProcessCost> {
  const network = networkOf(String(server.pid))
  const counted = new Map<string, number>()
  const costs = new Map<string, ProcessCost>()
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name) && networkOf(name) === network)) {
    const [, name, rest] = /\((.*)\) (.*)/.exec(procFile(pid, 'stat')) ?? []
    if (!name || !rest) continue
    const ticks = rest.split(' ').slice(11, 15).map(Number)
    let memoryKib = 0
    const mappings = /^\S+ \S+ (\S+ \S+ \d+) .*\n(?:.*\n)*?Rss: +(\d+).*\n(?:.*\n)*?Anonymous: +(\d+)/gm
    for (const [, part = '', resident, anonymous] of procFile(pid, 'smaps').matchAll(mappings)) {
      const addedKib = Math.max(0, Number(resident) - Number(anonymous) - (counted.get(part) ?? 0))
      counted.set(part, (counted.get(part) ?? 0) + addedKib)
      memoryKib += Number(anonymous) + addedKib
    }
    costs.set(pid, {
      // The guard and the mirror process are started as /proc/PID/exe.
      name: pid === String(server.pid) ? 'agent' : name === 'exe' ? procFile(pid, 'cmdline').split('\0')[0]! : name,
      cpuSeconds: ticks.reduce((sum, count) => sum + count) / clockTicksPerSecond,
      memoryBytes: memoryKib * 1024,
    })
  }
  return costs
}

const dataMount = (server: Server, column: string): string =>
  `$(findmnt --raw --noheadings --first-only --output ${column} --target ${server instanceof RealServer ? installedData : server.dataDirectory})`

/** By all programs, to the device of the data directory. */
export async function writtenBytes(server: Server): Promise<number> {
  const counters = await shellOn(server, `cat /sys/dev/block/${dataMount(server, 'MAJ:MIN')}/stat`)
  return Number(counters.trim().split(/\s+/)[6]) * 512
}

/** A new ext4 would write its inode tables during the measurement. The server must have a disk of its own. */
export async function stopDiskInitialization(server: Server): Promise<void> {
  if (!server.disk && !(server instanceof RealServer)) throw new Error(`${server.name} has no disk of its own`)
  await shellOn(server, `mount -o remount,noinit_itable ${dataMount(server, 'TARGET')}`)
}
