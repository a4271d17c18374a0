import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { appendFile, mkdir, readdir, rename, rm, stat, statfs, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import { sizeText } from '../../../api/schema/size-text.ts'
import { KeyedMutex } from '../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { type AdminHandler, AdminRefusal, handle } from '../admin-rpc.ts'
import {
  beginUploadCall,
  type Content,
  endUploadCall,
  maxChunkBytes,
  type UploadState,
  uploadChunkCall,
} from './rpc.ts'

const spareBytes = 512 * 1024 * 1024
const keptMs = 24 * 3_600_000

export const uploadsIn = (runDirectory: string): string => join(runDirectory, 'uploads')

/** A file has this name only after its checksum was verified. */
export function uploadedPath(folder: string, { sha256, sizeBytes }: Content): string {
  if (!/^[0-9a-f]{64}$/.test(sha256) || !Number.isSafeInteger(sizeBytes) || sizeBytes < 0)
    throw new AdminRefusal('an upload needs a SHA-256 checksum and a size in bytes')
  return join(folder, `${sha256}-${sizeBytes}`)
}

const partialOf = (path: string): string => `${path}.partial`

function decompressChunk(data: Uint8Array): Uint8Array {
  try {
    return zstdDecompressSync(data, { maxOutputLength: maxChunkBytes })
  } catch {
    throw new AdminRefusal(
      `a chunk of the upload is damaged or too large: send each as a zstd frame of at most ${maxChunkBytes} bytes before compression`,
    )
  }
}

/** Receives files from commands on other machines. The files are its only state, so an upload survives a restart. */
export class UploadReceiver {
  readonly #folder: string
  readonly #log: Logger
  readonly #files = new KeyedMutex()
  #timer: Timer | undefined

  readonly handlers: AdminHandler[] = [
    handle(beginUploadCall, (content) => this.#withFile(content, (path) => this.#begin(path, content))),
    handle(uploadChunkCall, (chunk) => this.#withFile(chunk, (path) => this.#append(path, chunk))),
    handle(endUploadCall, (content) => this.#withFile(content, (path) => rm(path, { force: true }))),
  ]

  constructor(folder: string, log: Logger) {
    this.#folder = folder
    this.#log = log
  }

  /** Deletes abandoned uploads, and runs again every hour while any are left. Never rejects. */
  async sweep(): Promise<void> {
    this.stop()
    try {
      for (const name of existsSync(this.#folder) ? await readdir(this.#folder) : []) {
        this.#sweepLater()
        const path = join(this.#folder, name)
        if (Math.abs(Date.now() - (await stat(path)).mtimeMs) > keptMs) await rm(path)
      }
    } catch (error) {
      this.#log.warn('abandoned uploads were not deleted', { error: (error as Error).message })
    }
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  #sweepLater(): void {
    this.#timer ??= setTimeout(() => this.sweep(), 3_600_000).unref()
  }

  #withFile<Result>(content: Content, work: (path: string) => Promise<Result>): Promise<Result> {
    const path = uploadedPath(this.#folder, content)
    return this.#files.run(path, () => work(path))
  }

  async #begin(path: string, content: Content): Promise<UploadState> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    this.#sweepLater()
    // Nothing is synced, so a complete file is verified again: the power may have failed since.
    if (existsSync(path)) await rename(path, partialOf(path))
    else await appendFile(partialOf(path), '', { mode: 0o600 })
    await utimes(partialOf(path), new Date(), new Date())
    return this.#check(path, content)
  }

  async #append(path: string, chunk: Content & { offset: number; data: Uint8Array }): Promise<UploadState> {
    const { sizeBytes, offset, data } = chunk
    if (existsSync(path)) return { receivedBytes: sizeBytes, path }
    if (!existsSync(partialOf(path))) throw new AdminRefusal('the node no longer has this upload: repeat the command')
    const bytes = decompressChunk(data)
    if (offset + bytes.length > sizeBytes) throw new AdminRefusal('the upload is larger than announced')
    // After a lost response or a power cut the offsets differ, and the response corrects the sender.
    if (offset === (await stat(partialOf(path))).size) await appendFile(partialOf(path), bytes)
    return this.#check(path, chunk)
  }

  /** Deletes an upload whose rest does not fit, or whose checksum is wrong. */
  async #check(path: string, { sha256, sizeBytes }: Content): Promise<UploadState> {
    const partial = partialOf(path)
    const discard = async (reason: string): Promise<never> => {
      await rm(partial)
      throw new AdminRefusal(reason)
    }
    const receivedBytes = (await stat(partial)).size
    if (receivedBytes < sizeBytes) {
      const { bavail, bsize } = await statfs(this.#folder)
      const [freeBytes, neededBytes] = [bavail * bsize + receivedBytes, sizeBytes + spareBytes]
      if (freeBytes >= neededBytes) return { receivedBytes }
      return discard(
        `the node needs ${sizeText(neededBytes)} free in ${this.#folder}, and has ${sizeText(freeBytes)}: free some space, or choose another node with --node`,
      )
    }
    const hash = createHash('sha256')
    for await (const bytes of createReadStream(partial)) hash.update(bytes)
    if (hash.digest('hex') !== sha256)
      return discard('the file has changed or was damaged during the upload: repeat the command')
    await rename(partial, path)
    return { receivedBytes, path }
  }
}
