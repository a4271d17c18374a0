import { existsSync, readFileSync } from 'node:fs'

/**
 * In ms. Left to itself, Bun's allocator walks the heap for free pages ten times a second, which takes as much of a processor as all
 * else that a node does at rest, and gives back what a large answer needs again at once (bun 1.4.5).
 */
export const allocatorSettings = {
  MIMALLOC_PURGE_HOLES_MIN_INTERVAL: '5000',
  MIMALLOC_PURGE_DELAY: '3000',
}

/**
 * The allocator reads its settings from the environment alone, before any script runs. So this process begins anew with them, under
 * its pid; it returns only where they are set already, also by the user. To be called before anything is opened or said.
 */
export function restartWithAllocatorSettings(): void {
  if (Object.keys(allocatorSettings).every((name) => name in process.env) || !existsSync(process.execPath)) return
  // `process.argv` of an executable is not what it was started with.
  const words = readFileSync('/proc/self/cmdline', 'utf8').split('\0').slice(0, -1)
  process.execve!(process.execPath, words, { ...allocatorSettings, ...process.env })
}
