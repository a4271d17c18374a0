import { ptr } from 'bun:ffi'
import { constants, readFileSync } from 'node:fs'
import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { faultCheckMs } from '../../../../control/object/failover-timing.ts'
import type { DiskSample } from '../protocol/fault.ts'

/** Other errors, such as a missing file or a lack of memory, say nothing about the disk. */
const diskErrors = ['EIO', 'EROFS', 'ENXIO', 'ENODEV']
const blockBytes = 4096
/** A flush empties the disk's write cache, which wears flash and delays other writers. */
const flushEveryMs = 60_000

/** Tests the disk of the volumes' images without writing to it, and without blocking the caller. */
export class DiskProbe {
  readonly #memory = new ArrayBuffer(2 * blockBytes)
  #error: string | undefined
  #isWaiting = false
  #dueMs = 0
  #flushDueMs = 0
  #finished = 0
  /** The path of the block device's counters. */
  #counters = ''

  /** Starts a probe if one is due. */
  sample(images: string, atMs: number): DiskSample {
    const isWaiting = this.#isWaiting
    if (!isWaiting && atMs >= this.#dueMs) {
      this.#dueMs = atMs + faultCheckMs
      void this.#run(images, atMs)
    }
    return { error: this.#error, isWaiting, progress: this.#finished + (isWaiting ? this.#completedRequests() : 0) }
  }

  async #run(images: string, atMs: number): Promise<void> {
    this.#isWaiting = true
    this.#error = await this.#probe(images, atMs).catch(diskErrorOf)
    this.#isWaiting = false
    this.#finished++
  }

  /** One readable record is enough, so that a single bad sector moves no other volume. */
  async #probe(images: string, atMs: number): Promise<string | undefined> {
    let error: string | undefined
    for (const folder of await readdir(images)) {
      try {
        return void (await this.#read(join(images, folder, 'record.json'), atMs))
      } catch (thrown) {
        error ??= diskErrorOf(thrown)
      }
    }
    return error
  }

  async #read(path: string, atMs: number): Promise<void> {
    // Opening for writing fails once the kernel has made the file system read-only.
    await using file = await open(path, constants.O_RDWR | constants.O_DIRECT | constants.O_NOATIME)
    const { dev } = await file.stat()
    this.#counters = `/sys/dev/block/${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xfff00)}/stat`
    const aligned = new Uint8Array(this.#memory, blockBytes - (ptr(this.#memory) % blockBytes), blockBytes)
    await file.read(aligned, 0, blockBytes, 0)
    if (atMs < this.#flushDueMs) return
    // An encrypted file is read from the page cache in spite of O_DIRECT, but a flush reaches the disk.
    await file.datasync()
    // Only after a success, so that a cached read cannot hide a failed flush.
    this.#flushDueMs = atMs + flushEveryMs
  }

  /** Reads, writes and discards. Source: Linux, Documentation/block/stat.rst. */
  #completedRequests(): number {
    try {
      const fields = readFileSync(this.#counters, 'latin1').trim().split(/\s+/)
      return [0, 4, 11].reduce((sum, index) => sum + Number(fields[index] ?? 0), 0)
    } catch {
      // The device is gone, or the file system has no single device. Then only the probe shows progress.
      return 0
    }
  }
}

const diskErrorOf = (error: unknown): string | undefined =>
  diskErrors.find((code) => code === (error as NodeJS.ErrnoException).code)
