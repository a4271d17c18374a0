import { existsSync, readFileSync } from 'node:fs'

/** Where Bun 1.5.0 is made for short programs, or large machines. */
export const runtimeSettings = {
  // In ms. Left to itself, the allocator walks the heap for free pages ten times a second, which takes as much of a processor as all
  // else that a node does at rest, and gives back what a large answer needs again at once.
  MIMALLOC_PURGE_HOLES_MIN_INTERVAL: '5000',
  MIMALLOC_PURGE_DELAY: '3000',
  // The dearest compiler takes a function after some 100,000 calls, when that pays. By itself after 4,000: a third of the processor
  // time of a node's first 10,000 writes.
  BUN_JSC_thresholdForFTLOptimizeAfterWarmUp: '1500000',
  // A collection starts when the program has allocated half of the live heap's size. Nothing is ever moved, so much of the
  // peak stays resident. The threshold makes machines with 16 GB or more use this factor too.
  BUN_JSC_smallHeapGrowthFactor: '1.5',
  BUN_JSC_heapGrowthFunctionThresholdInMB: '1000000000',
  // A full collection starts when the old generation has grown by 35 %: 0.5 / (1.5 + 0.35). At the default of 1/3, every
  // collection would be a full one.
  BUN_JSC_minEdenToOldGenerationRatio: '0.27',
  // Threads start on demand. With one for each CPU, two calls on frozen volumes would stop all file access, including the
  // steps that thaw them.
  UV_THREADPOOL_SIZE: '32',
}

/**
 * Bun reads these settings from the environment alone, before any script runs. So this process begins anew with them, under
 * its pid; it returns only where they are set already, also by the user. To be called before anything is opened or said.
 */
export function restartWithRuntimeSettings(): void {
  if (Object.keys(runtimeSettings).every((name) => name in process.env) || !existsSync(process.execPath)) return
  // `process.argv` of an executable is not what it was started with.
  const words = readFileSync('/proc/self/cmdline', 'utf8').split('\0').slice(0, -1)
  process.execve!(process.execPath, words, { ...runtimeSettings, ...process.env })
}
