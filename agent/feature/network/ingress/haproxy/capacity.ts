/** The size of HAProxy's buffers, and how many connections a machine has room for. */
import { readFileSync } from 'node:fs'
import { memoryLimitBytes } from '../../../../../mesh/thread/memory-budget.ts'

export interface Resources {
  memoryBytes: number
  maxFiles: number
}

/** The part of each buffer that is kept free for added headers. */
export const reservedBytes = 8192
const tlsStateBytes = 32 * 1024

/** All routes share one buffer size, so a route can raise it only to a limit. */
export const bufferBytes = (ofRoutes: number, ofAdministrator = 0): number =>
  Math.ceil(Math.max(24 * 1024, Math.min(ofRoutes, 64 * 1024), Math.min(ofAdministrator, 256 * 1024)) / 1024) * 1024 +
  reservedBytes

/** By default, connections with full buffers in both directions take at most a third of the memory. */
export function maxConnections({ memoryBytes, maxFiles }: Resources, buffer: number, wanted?: number): number {
  const byMemory = Math.min(65_000, memoryBytes / 3 / (2 * buffer + tlsStateBytes))
  return Math.floor(Math.max(256, Math.min(wanted || byMemory, (maxFiles - 512) / 2)))
}

export function machineResources(): Resources {
  const hardLimit = /^Max\sopen\sfiles\s+\d+\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
  return {
    memoryBytes: memoryLimitBytes(),
    maxFiles: Number(hardLimit ?? 1024),
  }
}
