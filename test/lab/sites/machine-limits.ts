import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { kernelSettings, sysctlPath } from '../../../agent/host/settings/kernel-settings.ts'

/**
 * A node raises the limits of its own server, and one-network-guide.long.ts shows that on real hosts. The servers of a lab share one
 * kernel instead, which none of them may change. Only if a limit is too low for all of them together, this adds their share to it, up
 * to the value that a node would set. Returns a function that restores the limits.
 */
export function raiseMachineLimits(nodes: number, podsPerNode: number): () => void {
  const pods = nodes * (podsPerNode + 1)
  const neighbours = nodes * nodes + 4 * pods + 512
  const needed: Record<string, number> = {
    'fs.inotify.max_user_instances': 8 * nodes + 2 * pods + 64,
    'net.ipv4.neigh.default.gc_thresh2': neighbours,
    'net.ipv4.neigh.default.gc_thresh3': 2 * neighbours,
    'kernel.pid_max': 100 * nodes + 20 * pods + 10_000,
  }
  const original = new Map<string, string>()
  for (const { name, value } of kernelSettings) {
    const file = sysctlPath(name)
    // A container cannot see the limits of the neighbour table, and has to do with its host's.
    if (!(name in needed) || !existsSync(file)) continue
    const current = readFileSync(file, 'utf8')
    if (Number(current) >= Math.min(value, needed[name]!)) continue
    // The present limit stays available to the labs that run beside this one.
    writeFileSync(file, String(Math.min(value, Number(current) + needed[name]!)))
    original.set(file, current)
  }
  return () => {
    for (const [file, value] of original) writeFileSync(file, value)
  }
}
