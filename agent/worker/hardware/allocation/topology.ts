import { join } from 'node:path'
import { type BytesByResource, readHugePages, totalOf } from '../../host/huge-pages.ts'
import { listKernelDirectory, readMeminfoBytes, readText } from '../../host/kernel-files.ts'
import { parseNumberList } from './settings.ts'

/** A logical CPU (hardware thread), numbered as by the kernel. */
export interface Cpu {
  id: number
  /** All threads of its core. */
  siblings: number[]
  numaNode: number
}

export interface NumaNode {
  id: number
  /** The memory and huge pages allocatable to containers. */
  bytes: BytesByResource
}

export interface Topology {
  cpus: Cpu[]
  numaNodes: NumaNode[]
}

const system = '/sys/devices/system'
const listIn = (...path: string[]) => parseNumberList(readText(join(system, ...path))) ?? []

/** @param reservedBytes reserved memory, taken evenly from the NUMA nodes */
export function readTopology(reservedBytes: number): Topology {
  const ids = listKernelDirectory(join(system, 'node')).flatMap((name) =>
    /^node\d+$/.test(name) ? [Number(name.slice(4))] : [],
  )
  const cpusOf = new Map(ids.map((id) => [id, listIn(`node/node${id}/cpulist`)]))
  const cpus = listIn('cpu/online').map((id) => ({
    id,
    siblings: [...new Set([...listIn(`cpu/cpu${id}/topology/thread_siblings_list`), id])],
    numaNode: ids.find((node) => cpusOf.get(node)!.includes(id)) ?? 0,
  }))
  const numaNode = (id: number, folder?: string): NumaNode => {
    const huge = readHugePages(folder)
    const kept = totalOf(huge) + Math.floor(reservedBytes / Math.max(1, ids.length))
    return {
      id,
      bytes: { ...huge, memory: Math.max(0, readMeminfoBytes(join(folder ?? '/proc', 'meminfo'), 'MemTotal') - kept) },
    }
  }
  // Kernels for small boards are built without NUMA support.
  return {
    cpus,
    numaNodes: ids.length > 0 ? ids.map((id) => numaNode(id, join(system, `node/node${id}`))) : [numaNode(0)],
  }
}

/**
 * Chooses adjacent CPUs for one container: from the fullest NUMA node that has enough, whole cores first, then single
 * threads from partly used cores.
 */
export function packCpus(free: readonly Cpu[], count: number): Cpu[] {
  const nodes = [...Map.groupBy(free, ({ numaNode }) => numaNode).values()].sort((a, b) => a.length - b.length)
  const enough = nodes.find(({ length }) => length >= count)
  if (!enough) {
    const largest = nodes.pop()
    return largest ? [...largest, ...packCpus(nodes.flat(), count - largest.length)] : []
  }
  const taken: Cpu[] = []
  const rest: Cpu[][] = []
  for (const core of Map.groupBy(enough, ({ siblings }) => siblings[0]).values()) {
    if (core.length === core[0]!.siblings.length && taken.length + core.length <= count) taken.push(...core)
    else rest.push(core)
  }
  return [...taken, ...rest.sort((a, b) => a.length - b.length).flat()].slice(0, count)
}
