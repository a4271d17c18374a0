import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'

export const mebibyte = 1024 * 1024

/** Limits what a small pod expands to on a node. Sizes are charged before the text or the file is built. */
export class SizeBudget {
  #leftBytes: number

  /** `subject` and `advice` are for the error. */
  constructor(
    private readonly limitBytes: number,
    private readonly subject: string,
    private readonly advice: string,
  ) {
    this.#leftBytes = limitBytes
  }

  /** Throws when the limit is exceeded. */
  take(bytes: number): void {
    this.#leftBytes -= bytes
    if (this.#leftBytes >= 0) return
    throw new Error(`${this.subject} would exceed the limit of ${this.limitBytes} bytes: ${this.advice}`)
  }
}

/**
 * The size limit of a container's environment, and separately of its command line: twice Linux's default limit for
 * starting a program. The runtime keeps a copy per container, so the containers of a pod share 32 MiB.
 */
export function processLimitBytes({ spec }: Pod): number {
  const containers = spec!.containers.length + (spec!.initContainers?.length ?? 0)
  return Math.min(4 * mebibyte, Math.floor((32 * mebibyte) / containers))
}
