import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, open, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { StreamId } from '../image/image.ts'
import type { SpooledPart } from './peer-rpc.ts'

const checkEveryBytes = 8 * 2 ** 20

/**
 * Holds the received part of one stream on the host's disk, so that a transfer can resume. It is never flushed: the sender
 * compares its hash before it continues.
 */
export class Spool {
  readonly #directory: string
  readonly #hasRoom: (bytes: number) => Promise<boolean>

  constructor(imageDirectory: string, hasRoom: (bytes: number) => Promise<boolean>) {
    this.#hasRoom = hasRoom
    this.#directory = join(imageDirectory, 'spool')
  }

  async part(): Promise<SpooledPart | undefined> {
    try {
      const id: StreamId = JSON.parse(await readFile(join(this.#directory, 'id'), 'utf8'))
      const hash = createHash('sha256')
      let sizeBytes = 0
      for await (const chunk of this.#read()) {
        hash.update(chunk)
        sizeBytes += chunk.byteLength
      }
      return { ...id, sizeBytes, sha256: hash.digest('hex') }
    } catch {
      // There is no spool, or a power cut has damaged it. The stream starts again.
      return undefined
    }
  }

  /**
   * Appends `rest` at `offset`, and returns the whole stream. If the disk runs short it returns early, and the remainder passes
   * through without being stored.
   */
  async fill(
    { name, parent }: StreamId,
    offset: number,
    rest: AsyncIterable<Uint8Array>,
  ): Promise<AsyncIterable<Uint8Array>> {
    if (offset === 0) {
      await this.clear()
      try {
        await mkdir(this.#directory, { recursive: true, mode: 0o700 })
        await writeFile(join(this.#directory, 'id'), JSON.stringify({ name, parent }))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return rest
        throw error
      }
    }
    await using file = await open(join(this.#directory, 'stream'), 'a', 0o600)
    if ((await file.stat()).size !== offset) throw new Error('the spooled part of the stream has changed')
    const chunks = rest[Symbol.asyncIterator]()
    for (let uncheckedBytes = checkEveryBytes; ;) {
      if (uncheckedBytes >= checkEveryBytes) {
        if (!(await this.#hasRoom(checkEveryBytes))) break
        uncheckedBytes = 0
      }
      const { done, value } = await chunks.next()
      if (done) break
      await file.appendFile(value)
      uncheckedBytes += value.byteLength
    }
    return this.#read({ [Symbol.asyncIterator]: () => chunks })
  }

  async clear(): Promise<void> {
    for (const name of ['id', 'stream']) await rm(join(this.#directory, name), { force: true })
  }

  async *#read(remainder?: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    yield* createReadStream(join(this.#directory, 'stream'), { highWaterMark: 256 * 1024 })
    if (remainder) yield* remainder
  }
}

/** Reads past the part that the receiver has, and returns the bytes read beyond it. Undefined if the stream differs. */
export async function skipSpooled(
  stream: AsyncIterator<Uint8Array>,
  part: SpooledPart,
): Promise<Uint8Array | undefined> {
  const hash = createHash('sha256')
  for (let leftBytes = part.sizeBytes; ;) {
    const { done, value } = await stream.next()
    if (done) return undefined
    hash.update(value.subarray(0, leftBytes))
    if (value.byteLength >= leftBytes) return hash.digest('hex') === part.sha256 ? value.subarray(leftBytes) : undefined
    leftBytes -= value.byteLength
  }
}
