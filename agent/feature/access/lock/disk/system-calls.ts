import { dlopen } from 'bun:ffi'
import { closeSync, openSync } from 'node:fs'
import { directoryIoctl } from '../../../../worker/host/fscrypt.ts'

const { symbols: libc } = dlopen('libc.so.6', {
  syncfs: { args: ['i32'], returns: 'i32' },
  lseek: { args: ['i32', 'i64', 'i32'], returns: 'i64' },
  posix_fadvise: { args: ['i32', 'i64', 'i64', 'i32'], returns: 'i32' },
  fallocate: { args: ['i32', 'i32', 'i64', 'i64'], returns: 'i32' },
})

export function syncFileSystem(directory: string): void {
  const descriptor = openSync(directory, 'r')
  const result = libc.syncfs(descriptor)
  closeSync(descriptor)
  if (result !== 0) throw new Error(`the disk of ${directory} reports a write error: check the kernel log`)
}

/** The next read of a flushed file comes from the disk. */
export function dropCache(descriptor: number): void {
  const dontNeed = 4
  libc.posix_fadvise(descriptor, 0, 0, dontNeed)
}

/** Reserves disk space for the holes of a file. Returns false if there is not enough. */
export const allocate = (descriptor: number, sizeBytes: number): boolean =>
  libc.fallocate(descriptor, 0, 0, sizeBytes) === 0

/** Asks the disk to discard the file system's free blocks, as fstrim(8) does. Returns false if it cannot. */
export function discardFreeBlocks(directory: string, lengthBytes = 2n ** 64n - 1n): boolean {
  try {
    directoryIoctl(directory, 0xc0185879, BigUint64Array.of(0n, lengthBytes, 0n), 'trim')
    return true
  } catch {
    // Most hard disks and USB adapters have no discard.
    return false
  }
}

export const canDiscard = (directory: string): boolean => discardFreeBlocks(directory, 65536n)

/** The end of the data at `offset`, if the file system knows it. */
export function nextHole(descriptor: number, offset: number): number | undefined {
  const seekHole = 4
  const found = Number(libc.lseek(descriptor, offset, seekHole))
  return found > offset ? found : undefined
}
