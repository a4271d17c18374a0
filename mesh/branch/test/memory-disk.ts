import type { BranchDisk } from '../options.ts'
import { sleep } from './sleep.ts'

/** A disk that can be slow, full, or lose power in the middle of a write. */
export class MemoryDisk {
  readonly files = new Map<string, Uint8Array>()
  isFull = false
  maxDelayMs = 10
  readonly #random: () => number
  /** For each write under way, what leaves it half done. */
  readonly #interruptions = new Set<() => void>()
  #boot = 0

  constructor(random: () => number = Math.random) {
    this.#random = random
  }

  /** For one process. All its writes fail after the next power cut. */
  open(): BranchDisk {
    const boot = this.#boot
    const { files } = this
    const change = async (needsSpace: boolean, apply: (fraction: number) => unknown): Promise<void> => {
      const interrupt = () => apply(Math.min(1, this.#random() * 1.5))
      if (boot === this.#boot) this.#interruptions.add(interrupt)
      await sleep(Math.ceil(this.#random() * this.maxDelayMs))
      if (!this.#interruptions.delete(interrupt)) throw new Error('the power is off')
      const fails = needsSpace && this.isFull
      apply(fails ? this.#random() : 1)
      if (fails) throw new Error('ENOSPC: no space left on device')
    }
    return {
      list: async () => [...files.keys()],
      read: async (name) => files.get(name)!,
      append: (name, offset, bytes) =>
        change(true, (fraction) => {
          const kept = files.get(name)?.subarray(0, offset) ?? new Uint8Array()
          files.set(name, Buffer.concat([kept, bytes.subarray(0, Math.floor(bytes.length * fraction))]))
        }),
      replace: (name, chunks) =>
        change(true, (fraction) => fraction === 1 && files.set(name, Buffer.concat([...chunks]))),
      remove: (name) => change(false, (fraction) => fraction === 1 && files.delete(name)),
    }
  }

  powerCut(): void {
    this.#boot++
    for (const interrupt of this.#interruptions) interrupt()
    this.#interruptions.clear()
  }
}
