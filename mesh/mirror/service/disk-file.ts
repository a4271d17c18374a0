/** The core's files on Linux. */
import { ptr } from 'bun:ffi'
import { close, fdatasync, constants as fileFlags, open as openFile, read, write, writeSync } from 'node:fs'
import { constants } from 'node:os'
import { promisify } from 'node:util'
import type { Range } from '../geometry.ts'
import { pageBytes } from './buffers.ts'
import { CombinedFile } from './combined-file.ts'
import type { VolumeFiles } from './control.ts'
import { sleep } from './event-loop.ts'
import { checked, errno, lastError, libc } from './libc.ts'
import type { OpenImage } from './open-image.ts'
import { SpaceFloor } from './space-floor.ts'

const [adviseRandom, adviseDontNeed] = [1, 4]
const [seekEnd, seekData] = [2, 3]
const punchHoleAndKeepSize = 3
/** O_DIRECT. */
const directIo = process.arch === 'arm64' ? 0o200000 : 0o40000
const directFromBytes = 128 << 10
const zeroStepBytes = 1 << 20
const dropStepBytes = 64 << 20
/** A disk whose write or sync takes this long gets its writes through the thread pool. */
const slowMs = 20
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

export class LinuxFile implements OpenImage {
  syncError: Error | undefined
  onWritten: ((bytes: Uint8Array) => void) | undefined
  keepsCache = false
  readonly #fd: number
  /** With O_DIRECT, unless the file system lacks that. */
  readonly #directFd: number | undefined
  readonly #isSparse: boolean
  #slowUntilMs = 0
  #syncStartMs = Infinity
  #runningDirectReads = 0
  readonly #floor: SpaceFloor | undefined

  private constructor(fd: number, directFd: number | undefined, isSparse: boolean) {
    this.#fd = fd
    this.#directFd = directFd
    this.#isSparse = isSparse
    this.#floor = isSparse ? new SpaceFloor(fd) : undefined
  }

  static async open(path: string, { isSparse = false, isImage = false } = {}): Promise<LinuxFile> {
    const fd = await promisify(openFile)(path, 'r+')
    // The volume's file system reads ahead itself. Cached pages would also make unwritten space count as data.
    libc.posix_fadvise(fd, 0, 0, adviseRandom)
    const openDirect = () =>
      promisify(openFile)(`/proc/self/fd/${fd}`, fileFlags.O_RDWR | directIo).catch(() => undefined)
    return new LinuxFile(fd, isImage ? await openDirect() : undefined, isSparse)
  }

  async size(): Promise<number> {
    return Number(libc.lseek(this.#fd, 0, seekEnd))
  }

  async read(offset: number, into: Uint8Array): Promise<void> {
    if (!this.#suitsDirectIo(offset, into)) return transferAll(read, this.#fd, offset, into)
    this.#runningDirectReads++
    await this.#transferDirectly(read, offset, into).finally(() => this.#runningDirectReads--)
  }

  async write(offset: number, bytes: Uint8Array): Promise<void> {
    this.#floor?.admit(offset, bytes.length)
    await (this.#suitsDirectIo(offset, bytes)
      ? this.#transferDirectly(write, offset, bytes)
      : this.#writeToCache(offset, bytes))
    this.onWritten?.(bytes)
  }

  sync(): Promise<void> {
    this.#syncStartMs = performance.now()
    return new Promise((resolve, reject) =>
      fdatasync(this.#fd, (error) => {
        this.#syncStartMs = Infinity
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

  async close(): Promise<void> {
    for (const fd of [this.#fd, this.#directFd]) if (fd !== undefined) await promisify(close)(fd).catch(() => {})
  }

  /** Bulk data bypasses the cache. That saves a copy and the host's memory, and leaves a sync little to wait for. */
  #suitsDirectIo(offset: number, bytes: Uint8Array): boolean {
    if (this.#directFd === undefined || bytes.length < directFromBytes) return false
    return offset % pageBytes === 0 && bytes.length % pageBytes === 0 && ptr(bytes) % pageBytes === 0
  }

  /** Some file systems need a larger alignment. */
  #transferDirectly(call: Transfer, offset: number, bytes: Uint8Array): Promise<void> {
    return transferAll(call, this.#directFd!, offset, bytes).catch((error) =>
      error.code === 'EINVAL' ? transferAll(call, this.#fd, offset, bytes) : Promise.reject(error),
    )
  }

  /** Blocks this thread, which is faster than a switch to another, unless the disk is slow or direct reads hold the file's lock. */
  async #writeToCache(offset: number, bytes: Uint8Array): Promise<void> {
    const startMs = performance.now()
    const isSlow = startMs < this.#slowUntilMs || startMs > this.#syncStartMs + slowMs
    if (isSlow || this.#runningDirectReads > 0) await transferAll(write, this.#fd, offset, bytes)
    else
      for (let done = 0; done < bytes.length;)
        done += writeSync(this.#fd, bytes, done, bytes.length - done, offset + done)
    const endMs = performance.now()
    if (endMs - startMs > slowMs) this.#slowUntilMs = endMs + avoidBlockingMs
  }
}

export interface OpenFiles {
  image: OpenImage
  metadata: LinuxFile
}

export async function closeFiles({ image, metadata }: OpenFiles): Promise<void> {
  await Promise.all([image.close(), metadata.close()])
}

/** Closes the files again if `use` fails. */
export async function withFiles<T>(paths: VolumeFiles, use: (files: OpenFiles) => Promise<T>): Promise<T> {
  const opened: LinuxFile[] = []
  try {
    opened.push(await LinuxFile.open(paths.image, { isImage: true, isSparse: paths.store !== undefined }))
    opened.push(await LinuxFile.open(paths.metadata))
    if (paths.store) opened.push(await LinuxFile.open(paths.store, { isSparse: true }))
    const [image, metadata, store] = opened as [LinuxFile, LinuxFile, LinuxFile?]
    return await use({ image: store ? new CombinedFile({ image, store }) : image, metadata })
  } catch (error) {
    await Promise.all(opened.map((file) => file.close()))
    throw error
  }
}
