/** The core's files on Linux. */
import { close, fdatasync, open as openFile, read, write, writeSync } from 'node:fs'
import { constants } from 'node:os'
import { promisify } from 'node:util'
import type { Range } from '../geometry.ts'
import type { ImageFile } from '../ports.ts'
import type { VolumeFiles } from './control.ts'
import { sleep } from './event-loop.ts'
import { checked, errno, lastError, libc } from './libc.ts'

const [adviseRandom, adviseDontNeed] = [1, 4]
const [seekEnd, seekData] = [2, 3]
const punchHoleAndKeepSize = 3
const zeroStepBytes = 1 << 20
const dropStepBytes = 64 << 20
/** After a write that took this long, the file's writes go through the thread pool for a while. */
const slowWriteMs = 20
const avoidBlockingMs = 2000

type Transfer = (
  fd: number,
  bytes: Uint8Array,
  start: number,
  length: number,
  position: number,
  done: (error: Error | null, count: number) => void,
) => void

async function transferAll(call: Transfer, fd: number, offset: number, bytes: Uint8Array): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const count = await new Promise<number>((resolve, reject) =>
      call(fd, bytes, done, bytes.length - done, offset + done, (error, count) =>
        error ? reject(error) : resolve(count),
      ),
    )
    if (count === 0) throw new Error(`the file ends before offset ${offset + bytes.length}`)
    done += count
  }
}

export class LinuxFile implements ImageFile {
  /** Linux reports a lost write only once, and the core ignores it while it closes. */
  syncError: Error | undefined
  /** Called with the bytes of each write that has succeeded. */
  onWritten: ((bytes: Uint8Array) => void) | undefined
  /** Set while the cache is known to be right, so that opening the image need not drop it. */
  keepsCache = false
  readonly #fd: number
  readonly #isSparse: boolean
  #slowUntilMs = 0

  private constructor(fd: number, isSparse: boolean) {
    this.#fd = fd
    this.#isSparse = isSparse
  }

  static async open(path: string, isSparse: boolean): Promise<LinuxFile> {
    const fd = await promisify(openFile)(path, 'r+')
    // The volume's file system reads ahead itself. Cached pages would also make unwritten space count as data.
    libc.posix_fadvise(fd, 0, 0, adviseRandom)
    return new LinuxFile(fd, isSparse)
  }

  async size(): Promise<number> {
    return Number(libc.lseek(this.#fd, 0, seekEnd))
  }

  read(offset: number, into: Uint8Array): Promise<void> {
    return transferAll(read, this.#fd, offset, into)
  }

  /** A write to the page cache is usually faster than a switch to another thread. */
  async write(offset: number, bytes: Uint8Array): Promise<void> {
    const startMs = performance.now()
    if (startMs < this.#slowUntilMs) await transferAll(write, this.#fd, offset, bytes)
    else
      for (let done = 0; done < bytes.length;)
        done += writeSync(this.#fd, bytes, done, bytes.length - done, offset + done)
    const endMs = performance.now()
    if (endMs - startMs > slowWriteMs) this.#slowUntilMs = endMs + avoidBlockingMs
    this.onWritten?.(bytes)
  }

  sync(): Promise<void> {
    return new Promise((resolve, reject) =>
      fdatasync(this.#fd, (error) => {
        if (!error) return resolve()
        this.syncError ??= error
        reject(error)
      }),
    )
  }

  /** Takes steps, because dropping gigabytes at once would hold up the other volumes. */
  async dropCache(range?: Range): Promise<void> {
    if (!range && this.keepsCache) return
    const { offset, length } = range ?? { offset: 0, length: await this.size() }
    let yieldedMs = performance.now()
    for (let done = 0; done < length; done += dropStepBytes) {
      const failure = libc.posix_fadvise(
        this.#fd,
        offset + done,
        Math.min(dropStepBytes, length - done),
        adviseDontNeed,
      )
      if (failure !== 0) throw new Error(`cannot drop the file's cache (error ${failure})`)
      if (performance.now() - yieldedMs < 1) continue
      await sleep(0)
      yieldedMs = performance.now()
    }
  }

  /** An image that is not sparse keeps its space. */
  async discard(offset: number, length: number): Promise<void> {
    if (this.#isSparse)
      return void checked(libc.fallocate(this.#fd, punchHoleAndKeepSize, offset, length), 'cannot discard')
    const zeros = Buffer.alloc(Math.min(length, zeroStepBytes))
    for (let done = 0; done < length; done += zeros.length)
      await transferAll(write, this.#fd, offset + done, zeros.subarray(0, length - done))
  }

  async nextData(offset: number): Promise<number> {
    const found = Number(libc.lseek(this.#fd, offset, seekData))
    if (found >= 0) return found
    if (errno() === constants.errno.ENXIO) return Infinity
    throw lastError('cannot search for data')
  }

  close(): Promise<void> {
    return new Promise((resolve) => close(this.#fd, () => resolve()))
  }
}

export interface OpenFiles {
  image: LinuxFile
  metadata: LinuxFile
}

export async function closeFiles({ image, metadata }: OpenFiles): Promise<void> {
  await Promise.all([image.close(), metadata.close()])
}

/** Closes the files again if `use` fails. */
export async function withFiles<T>(paths: VolumeFiles, use: (files: OpenFiles) => Promise<T>): Promise<T> {
  const opened: LinuxFile[] = []
  try {
    opened.push(await LinuxFile.open(paths.image, paths.isSparse ?? false))
    opened.push(await LinuxFile.open(paths.metadata, false))
    return await use({ image: opened[0]!, metadata: opened[1]! })
  } catch (error) {
    await Promise.all(opened.map((file) => file.close()))
    throw error
  }
}
