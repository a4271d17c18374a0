import { closeSync, existsSync, fstatSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { serveDisk } from '../disk-thread.ts'
import { fdatasync, ftruncate, pwriteAll, raiseThreadPriority, rename, syncFile } from '../libc.ts'
import { segmentHeader } from './segment.ts'

declare const self: Worker

let current = { path: '', fd: -1 }

const shared = new Map<number, Uint8Array>()

const page = new Uint8Array(4096)

/**
 * Page by page: from longer writes Linux 6.18 makes large folios in its cache, and a sync of a few bytes of one sends more
 * than their pages to the device.
 */
function fillWithZeros(fd: number, sizeBytes: number, path: string, from = 0): void {
  for (let offset = from; offset < sizeBytes; offset += page.byteLength) {
    pwriteAll(fd, page.subarray(0, sizeBytes - offset), offset, path)
  }
}

/** Writes of the log: each call is answered when what it wrote is on the disk. */
const calls = {
  share(id: number, buffer: SharedArrayBuffer): void {
    shared.set(id, new Uint8Array(buffer))
  },

  unshare(id: number): void {
    shared.delete(id)
  },

  /** How long the fsync took, in ms. */
  append(path: string, id: number, length: number, position: number): number {
    if (current.path !== path) {
      calls.close()
      current = { path, fd: openSync(path, 'r+') }
    }
    if (length === 0) return 0
    pwriteAll(current.fd, shared.get(id)!.subarray(0, length), position, path)
    const beginMs = performance.now()
    fdatasync(current.fd, path)
    return performance.now() - beginMs
  },

  /** Makes the file of a segment, from one that is no longer needed if there is one. */
  prepare(path: string, segment: number, segmentBytes: number, from: string | undefined, scrubs: boolean): void {
    const used = from !== undefined && existsSync(from)
    if (used && from !== path) rename(from, path)
    const fd = openSync(path, used ? 'r+' : 'w+', 0o600)
    try {
      // The power-cut tests cannot record `open`. This call shows them that the file exists before the directory is synced.
      if (!used) ftruncate(fd, 0, path)
      // The names before the contents: a manifest that still needs what is written over here must not come back.
      syncFile(dirname(path))
      if (!used || scrubs) fillWithZeros(fd, segmentBytes, path)
      // A large batch made it longer.
      if (used) ftruncate(fd, segmentBytes, path)
      pwriteAll(fd, segmentHeader(segment), 0, path)
      fdatasync(fd, path)
    } finally {
      closeSync(fd)
    }
  },

  /** Overwrites a file from an offset to its end. */
  zero(path: string, from: number): void {
    if (!existsSync(path)) return
    const fd = openSync(path, 'r+')
    try {
      fillWithZeros(fd, fstatSync(fd).size, path, from)
      fdatasync(fd, path)
    } finally {
      closeSync(fd)
    }
  },

  close(): void {
    if (current.fd !== -1) closeSync(current.fd)
    current = { path: '', fd: -1 }
  },
}

raiseThreadPriority()
serveDisk(self, calls)
