/** Both ends of the transfer of an executable between nodes. The sender keeps no state about the receiver. */

import { constants, existsSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { promisify } from 'node:util'
import { constants as zlib, zstdCompress, zstdDecompress } from 'node:zlib'
import { measureFile } from '../../../../release/manifest.ts'
import type { FileRequest } from '../model/peer-rpc.ts'
import { type Content, storedPath } from '../switch/executables.ts'
import { type Chunk, chunkId, chunksOf, decodeIndex, encodeIndex, entryBytes, minChunkBytes } from './chunks.ts'

/** Before compression. An interruption loses at most one batch. */
const batchBytes = 1024 * 1024
const maxRanges = batchBytes / minChunkBytes + 1

async function readRange(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, offset)
  return buffer.subarray(0, bytesRead)
}

/** Serves one request at a time, so that many sites together take one core and one batch of memory. */
export class FileServer {
  readonly #folder: string
  /** For two architectures. */
  readonly #indexes = new Map<string, Buffer>()
  #last: Promise<unknown> = Promise.resolve()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Each peer has one request open, which limits the queue. */
  respond(request: FileRequest): Promise<Buffer> {
    const respond = () => this.#respond(request)
    const response = this.#last.then(respond)
    // The caller gets the error.
    this.#last = response.then(
      () => {},
      () => {},
    )
    return response
  }

  async #respond({ sha256, ranges }: FileRequest): Promise<Buffer> {
    const path = storedPath(this.#folder, { sha256 })
    if (!existsSync(path)) throw new Error('the peer does not have this executable')
    if (ranges === undefined) return this.#indexes.get(sha256) ?? this.#index(sha256, path)
    const areCounts =
      ranges.length <= maxRanges && ranges.flat().every((each) => Number.isSafeInteger(each) && each >= 0)
    if (!areCounts || ranges.reduce((sum, [, length]) => sum + length, 0) > batchBytes) {
      throw new Error(`expected ranges of at most ${batchBytes} bytes`)
    }
    await using file = await open(path, 'r')
    const parts = await Promise.all(ranges.map(([offset, length]) => readRange(file, offset, length)))
    return promisify(zstdCompress)(Buffer.concat(parts), { params: { [zlib.ZSTD_c_compressionLevel]: 6 } })
  }

  async #index(sha256: string, path: string): Promise<Buffer> {
    // Otherwise a receiver would pay for the whole transfer before it noticed.
    if ((await measureFile(path)).sha256 !== sha256) throw new Error("the peer's copy of this executable is damaged")
    const index = encodeIndex(await chunksOf(path))
    if (this.#indexes.size >= 2) this.#indexes.clear()
    this.#indexes.set(sha256, index)
    return index
  }
}

export type AskPeer = (request: FileRequest) => AsyncIterable<Uint8Array>

async function collect(parts: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const collected: Uint8Array[] = []
  let sizeBytes = 0
  for await (const part of parts) {
    sizeBytes += part.length
    if (sizeBytes > maxBytes) throw new Error('the peer sent more than was requested')
    collected.push(part)
  }
  return Buffer.concat(collected)
}

/** Completes `partial`. Requests only the chunks that are neither there already nor anywhere in the file `base`. */
export async function fetchDelta(
  ask: AskPeer,
  { sha256, sizeBytes }: Content,
  base: string,
  partial: string,
): Promise<void> {
  const wanted = decodeIndex(await collect(ask({ sha256 }), (sizeBytes / minChunkBytes + 1) * entryBytes), sizeBytes)
  const local = new Map((await chunksOf(base)).map(({ id, offset }) => [id, offset]))
  await using source = await open(base, 'r')
  await using file = await open(partial, constants.O_RDWR | constants.O_CREAT, 0o600)
  const { size: presentBytes } = await file.stat()
  let batch: Chunk[] = []
  let batchedBytes = 0
  const fetchBatch = async () => {
    const frame = await collect(
      ask({ sha256, ranges: batch.map(({ offset, length }) => [offset, length]) }),
      2 * batchBytes,
    )
    let bytes = await promisify(zstdDecompress)(frame, { maxOutputLength: batchBytes })
    for (const { offset, length, id } of batch) {
      if (chunkId(bytes.subarray(0, length)) !== id) throw new Error('the peer sent damaged data')
      await file.write(bytes, 0, length, offset)
      bytes = bytes.subarray(length)
    }
    batch = []
    batchedBytes = 0
  }
  for (const chunk of wanted) {
    const { offset, length, id } = chunk
    if (offset < presentBytes && chunkId(await readRange(file, offset, length)) === id) continue
    if (local.has(id)) await file.write(await readRange(source, local.get(id)!, length), 0, length, offset)
    else {
      if (batchedBytes + length > batchBytes) await fetchBatch()
      batch.push(chunk)
      batchedBytes += length
    }
  }
  if (batch.length > 0) await fetchBatch()
  await file.truncate(sizeBytes)
}
