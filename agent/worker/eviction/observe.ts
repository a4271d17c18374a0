import { readFile, statfs } from 'node:fs/promises'
import type { EvictionSignal } from '../model/eviction-thresholds.ts'
import type { RuntimeConnection } from '../runtime/connection.ts'
import type { Observation, Observations } from './pressure.ts'

export interface NodeObservations {
  observations: Observations
  /** Images and containers' own files lie on another file system than volumes and logs. */
  hasImageFs: boolean
}

type Part = [EvictionSignal, Observation][]

/** Reads the machine's available resources. A signal that cannot be read is omitted and causes no eviction. */
export async function observe(dataDirectory: string, connection: RuntimeConnection): Promise<NodeObservations> {
  const images = await imageDirectory(connection).catch(() => undefined)
  const none = (): Part => []
  const parts = await Promise.all([
    memory().catch(none),
    disk('nodefs', dataDirectory).catch(none),
    images === undefined ? [] : disk('imagefs', images).catch(none),
    processes().catch(none),
  ])
  const observations = new Map(parts.flat())
  const [node, image] = [observations.get('nodefs.available'), observations.get('imagefs.available')]
  return { observations, hasImageFs: image !== undefined && image.capacity !== node?.capacity }
}

async function imageDirectory({ images }: RuntimeConnection): Promise<string | undefined> {
  const { imageFilesystems } = await images.imageFsInfo({}, { timeoutMs: 15_000 })
  return imageFilesystems[0]?.fsId?.mountpoint
}

async function memory(): Promise<Part> {
  const [text, cache] = await Promise.all([
    readFile('/proc/meminfo', 'utf8'),
    readFile('/proc/spl/kstat/zfs/arcstats', 'utf8').catch(() => ''),
  ])
  return [['memory.available', memoryIn(text, cache)]]
}

/** @param zfsCache the ZFS ARC statistics; the kernel counts this cache as used although it is reclaimable */
export function memoryIn(meminfo: string, zfsCache: string): Observation {
  const bytes = (line: RegExp) => Number(line.exec(meminfo)?.[1]) * 1024
  const cached = (line: RegExp) => Number(line.exec(zfsCache)?.[1] ?? 0)
  const capacity = bytes(/^MemTotal: {1,12}(\d+) kB$/m)
  const spare = Math.max(0, cached(/^size +\d+ +(\d+)$/m) - cached(/^c_min +\d+ +(\d+)$/m))
  return { available: Math.min(capacity, bytes(/^MemAvailable: {1,12}(\d+) kB$/m) + spare), capacity }
}

async function disk(name: 'nodefs' | 'imagefs', directory: string): Promise<Part> {
  const { bavail, blocks, bsize, ffree, files } = await statfs(directory)
  return [
    [`${name}.available`, { available: bavail * bsize, capacity: blocks * bsize }],
    // Of file systems that make inodes as they need them both are 0.
    [`${name}.inodesFree`, { available: ffree, capacity: files }],
  ]
}

async function processes(): Promise<Part> {
  const [load, most] = await Promise.all(
    ['loadavg', 'sys/kernel/pid_max'].map((file) => readFile(`/proc/${file}`, 'utf8')),
  )
  const capacity = Number(most)
  const running = Number(/\/(\d+) /.exec(load!)?.[1])
  return [['pid.available', { available: Math.max(0, capacity - running), capacity }]]
}
