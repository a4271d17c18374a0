import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'

const mebibyte = 2 ** 20

/** What each buffer may hold, in MiB, if the budget is at least `ampleBytes`. */
const fullShares = {
  requestBodies: 128,
  requestBodiesOfTenant: 32,
  unreadResponsesOfTenant: 64,
  watchEvents: 32,
  proposals: 64,
  unwrittenOperations: 16,
  unwrittenView: 16,
}
const ampleBytes = 1536 * mebibyte
/** A quarter of each share still holds the largest request or log entry. */
const minScale = 1 / 4

export interface MemoryBudget {
  /** The most anonymous memory that the agent should use. */
  totalBytes: number
  /** The limits of its buffers, in bytes. */
  shares: Record<keyof typeof fullShares, number>
}

/**
 * Leaves a quarter of the machine to the kernel and the container runtime, and an eighth of a cgroup's limit to the
 * executable's pages and the agent's child processes. `cgroupBytes` is 0 if it is unknown.
 */
export function budgetFor(machineBytes: number, cgroupBytes: number): MemoryBudget {
  const totalBytes = Math.floor(Math.min((machineBytes * 3) / 4, ((cgroupBytes || machineBytes) * 7) / 8))
  const scale = Math.max(minScale, Math.min(1, totalBytes / ampleBytes))
  const shares = Object.entries(fullShares).map(([name, full]) => [name, Math.round(full * scale) * mebibyte])
  return { totalBytes, shares: Object.fromEntries(shares) }
}

/** What this process and its children may use together: the machine's RAM, or their cgroup's limit if that is less. */
export const memoryLimitBytes = (): number => Math.min(totalmem(), process.constrainedMemory() || totalmem())

/** Of this process. A changed cgroup limit applies at the next start. */
export const memoryBudget: MemoryBudget = budgetFor(totalmem(), memoryLimitBytes())

/** The resident memory of this process without pages of files, which the kernel can drop. */
export function anonymousBytes(): number {
  return Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1] ?? 0) * 1024
}
