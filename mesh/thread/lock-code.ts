import { dlopen } from 'bun:ffi'
import { readFileSync } from 'node:fs'

/** MLOCK_ONFAULT of sys/mman.h */
const onFault = 1

/**
 * Keeps the used pages of the executable and its libraries in memory, so that this process never waits for a busy disk to read
 * them again. The heap stays unlocked, because its allocators cannot return locked pages to the kernel.
 */
export function lockCode(): void {
  const { symbols: libc } = dlopen('libc.so.6', { mlock2: { args: ['u64', 'u64', 'u32'], returns: 'i32' } })
  for (const [, from, to] of readFileSync('/proc/self/maps', 'latin1').matchAll(/^(\w+)-(\w+) r.* \/.*$/gm)) {
    const start = BigInt(`0x${from}`)
    // This fails without CAP_IPC_LOCK, and the process must still run.
    libc.mlock2(start, BigInt(`0x${to}`) - start, onFault)
  }
}
