import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ByteRange, StoredFile } from '../../destination/destination.ts'
import type { RepositoryFiles } from '../restic/files.ts'

/**
 * A repository with some writes held back on the local disk. Snapshots are always held, so that the destination never
 * shows an unfinished backup. While pods are frozen, data is held too, so that the freeze does not wait for the network.
 */
export class Spool implements RepositoryFiles {
  uploadedBytes = 0
  /** restic lists the index after it has opened the repository, and before it reads the first file. */
  beforeReading: (() => Promise<void>) | undefined
  /** restic writes the snapshot after it has read the last file. */
  afterReading: (() => Promise<void>) | undefined
  readonly #remote: RepositoryFiles
  readonly #directory: string
  /** Sizes by file. */
  readonly #held = new Map<string, number>()
  #roomBytes: number | undefined

  constructor(remote: RepositoryFiles, directory: string) {
    this.#remote = remote
    this.#directory = directory
  }

  get keyId(): string | undefined {
    return this.#remote.keyId
  }

  /** Holds data from now on. Data beyond the limit is uploaded at once. */
  holdData(limitBytes: number): void {
    this.#roomBytes = limitBytes
  }

  async list(type: string): Promise<StoredFile[]> {
    const files = [...(await this.#remote.list(type)), ...this.#heldOf(type)]
    if (type === 'index') await this.beforeReading?.()
    return files
  }

  async sizeOf(file: string): Promise<number | undefined> {
    return this.#held.get(file) ?? this.#remote.sizeOf(file)
  }

  async read(file: string, range?: ByteRange): Promise<Uint8Array> {
    if (!this.#held.has(file)) return this.#remote.read(file, range)
    return (await readFile(this.#pathOf(file))).subarray(range?.start, range?.end)
  }

  async write(file: string, content: Uint8Array): Promise<void> {
    const [type] = file.split('/')
    if (type === 'snapshots') await this.afterReading?.()
    else if (type === 'locks' || this.#roomBytes === undefined) return this.#upload(file, content)
    else if (type === 'data' && content.byteLength > this.#roomBytes) return this.#upload(file, content)
    else this.#roomBytes -= content.byteLength
    await writeFile(this.#pathOf(file), content)
    this.#held.set(file, content.byteLength)
  }

  async remove(file: string): Promise<void> {
    if (!this.#held.delete(file)) await this.#remote.remove(file)
  }

  /** Uploads what is held, each file after those that it refers to. */
  async flush(progress: (doneBytes: number, totalBytes: number) => void, signal: AbortSignal): Promise<void> {
    const totalBytes = [...this.#held.values()].reduce((sum, size) => sum + size, 0)
    const beforeBytes = this.uploadedBytes
    for (const type of ['data', 'index', 'snapshots']) {
      for (const { name } of this.#heldOf(type)) {
        signal.throwIfAborted()
        progress(this.uploadedBytes - beforeBytes, totalBytes)
        await this.#upload(`${type}/${name}`, await this.read(`${type}/${name}`))
      }
    }
  }

  async #upload(file: string, content: Uint8Array): Promise<void> {
    await this.#remote.write(file, content)
    this.uploadedBytes += content.byteLength
  }

  #heldOf(type: string): StoredFile[] {
    return [...this.#held].flatMap(([file, sizeBytes]) =>
      file.startsWith(`${type}/`) ? { name: file.slice(type.length + 1), sizeBytes } : [],
    )
  }

  #pathOf(file: string): string {
    return join(this.#directory, file.replaceAll('/', '-'))
  }
}
