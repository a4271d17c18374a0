import { dlopen } from 'bun:ffi'
import { closeSync, openSync } from 'node:fs'

const { symbols: libc } = dlopen('libc.so.6', { flock: { args: ['i32', 'i32'], returns: 'i32' } })
const closeOnExec = 0o2000000
const [exclusive, withoutWaiting, unlock] = [2, 4, 8]

/** Takes an exclusive flock(2) on a directory or file until disposal or exit. Returns undefined if somebody else holds it. */
export function tryLockDirectory(directory: string): Disposable | undefined {
  const descriptor = openSync(directory, closeOnExec)
  if (libc.flock(descriptor, exclusive | withoutWaiting) !== 0) {
    closeSync(descriptor)
    return undefined
  }
  return {
    [Symbol.dispose]() {
      // Closing is not enough: a child that was just spawned has a copy of the descriptor until its exec completes.
      libc.flock(descriptor, unlock)
      closeSync(descriptor)
    },
  }
}
