import { type FileHandle, open, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Code } from '@connectrpc/connect'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import { containerdHeaders, isCode, isNotFound, type RuntimeConnection } from '../../runtime/connection.ts'
import { WriteAction } from '../../runtime/generated/github.com/containerd/containerd/api/services/content/v1/content_pb.ts'
import { DigestMismatchError } from '../pull-errors.ts'
import type { Descriptor } from './peers.ts'

const call = { headers: containerdHeaders, timeoutMs: 30_000 }
const chunkBytes = 256 * 1024

/** The name under which containerd downloads a layer. Using the same name lets either side resume the other's work. */
const refOf = (digest: string): string => `layer-${digest}`

export interface WriteOptions {
  /** Name the lease that protects the blob from containerd's garbage collector. */
  headers: Record<string, string>
  labels?: Record<string, string>
}

/** Gives a blob's bytes from an offset on. It may end before the blob does. */
export type BlobSource = (offset: number) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/**
 * containerd's blobs. Its API locks, verifies and commits them, but their bytes go through its files, because the API
 * cannot read a download in progress.
 */
export class ContentStore {
  readonly #content: RuntimeConnection['content']
  readonly #directory: string
  readonly #writes = new KeyedMutex()

  /** @param root containerd's root directory */
  constructor({ content }: RuntimeConnection, root: string) {
    this.#content = content
    this.#directory = join(root, 'io.containerd.content.v1.content')
  }

  has(digest: string): Promise<boolean> {
    return exists(this.#content.info({ digest }, call))
  }

  /** The number of bytes that `read` would give. */
  async sizeOf(digest: string): Promise<number> {
    return (await this.#withFile(digest, (path) => stat(path)))?.size ?? 0
  }

  async *read(digest: string, offset: number): AsyncGenerator<Uint8Array> {
    const file = await this.#withFile(digest, (path) => open(path))
    if (file === undefined) throw new Error(`this node does not have ${digest}`)
    yield* readAndClose(file, offset)
  }

  async readJson<T>(digest: string): Promise<T> {
    return JSON.parse(await readFile(this.#pathOf(digest), 'utf8')) as T
  }

  /**
   * Continues a blob from where an earlier write or pull stopped, and commits it if it is then complete.
   * Throws DigestMismatchError after discarding a blob with the wrong content.
   */
  append(blob: Descriptor, source: BlobSource, options: WriteOptions): Promise<void> {
    return this.#writes.run(blob.digest, async () => {
      try {
        await this.#append(blob, source, options)
      } catch (error) {
        if (isCode(error, Code.AlreadyExists)) return
        if (!isCode(error, Code.FailedPrecondition) && !(error instanceof DigestMismatchError)) throw error
        await exists(this.#content.abort({ ref: refOf(blob.digest) }, call))
        throw new DigestMismatchError(`the content of ${blob.digest} does not match its digest`)
      }
    })
  }

  async remove(digest: string): Promise<void> {
    await exists(this.#content.delete({ digest }, call))
  }

  async #append({ digest, size }: Descriptor, source: BlobSource, { headers, labels }: WriteOptions): Promise<void> {
    const blob = { ref: refOf(digest), expected: digest, total: BigInt(size) }
    const options = { headers: { ...containerdHeaders, ...headers } }
    // containerd locks the download while the stream is open.
    const send = async (request: object, whileLocked?: (offset: number) => Promise<void>) => {
      const done = Promise.withResolvers<void>()
      async function* requests() {
        yield { ...blob, ...request }
        await done.promise
      }
      let work: Promise<void> | undefined
      try {
        for await (const { offset } of this.#content.write(requests(), options)) {
          // containerd repeats its response when the stream ends.
          work ??= whileLocked?.(Number(offset))
          await Promise.allSettled([work])
          done.resolve()
        }
      } finally {
        done.resolve()
      }
      await work
    }
    let written = 0
    await send({ action: WriteAction.STAT }, async (offset) => {
      written = offset
      if (offset >= size) return
      await using file = await open(await this.#downloadPathOf(digest), 'a')
      for await (const data of batched(source(offset))) {
        written += data.length
        if (written > size) throw new DigestMismatchError('the blob is too long')
        await file.appendFile(data)
      }
    })
    // A new stream makes containerd hash the whole file.
    if (written >= size) await send({ action: WriteAction.COMMIT, offset: BigInt(written), labels })
  }

  /** Of the newest download: containerd names them NAMESPACE/SEQUENCE/REF, and deletes abandoned ones late. */
  async #downloadPathOf(digest: string): Promise<string> {
    const ingests = join(this.#directory, 'ingest')
    const found: { name: string; sequence: number }[] = []
    for (const name of await readdir(ingests)) {
      const [, sequence, ref] = (await readFile(join(ingests, name, 'ref'), 'utf8').catch(() => '')).split('/')
      if (ref === refOf(digest)) found.push({ name, sequence: Number(sequence) })
    }
    const [newest] = found.sort((a, b) => b.sequence - a.sequence)
    if (!newest) throw new Error(`containerd has no download of ${digest}`)
    return join(ingests, newest.name, 'data')
  }

  #pathOf(digest: string): string {
    if (!/^sha(?:256|384|512):[0-9a-f]{64,128}$/.test(digest)) throw new Error('an image has an invalid digest')
    return join(this.#directory, 'blobs', ...digest.split(':'))
  }

  /** containerd may rename a download to its final path, or delete it, at any moment. */
  async #withFile<T>(digest: string, use: (path: string) => Promise<T>): Promise<T | undefined> {
    const path = this.#pathOf(digest)
    return use(path)
      .catch(() => this.#downloadPathOf(digest).then(use))
      .catch(() => use(path))
      .catch(() => undefined)
  }
}

/** False if containerd responds with NotFound. */
export function exists(request: Promise<unknown>): Promise<boolean> {
  return request.then(
    () => true,
    (error: unknown) => (isNotFound(error) ? false : Promise.reject(error)),
  )
}

export async function* readAndClose(file: FileHandle, start: number, end = Infinity): AsyncGenerator<Uint8Array> {
  try {
    for (let position = start; position < end;) {
      const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, end - position))
      const { bytesRead } = await file.read(buffer, 0, buffer.length, position)
      if (bytesRead === 0) return
      position += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
  } finally {
    await file.close()
  }
}

/** Tunnels deliver small frames, and each write is a round trip to another thread. */
async function* batched(chunks: ReturnType<BlobSource>): AsyncGenerator<Uint8Array> {
  const parts: Uint8Array[] = []
  let sizeBytes = 0
  for await (const chunk of chunks) {
    parts.push(chunk)
    sizeBytes += chunk.length
    if (sizeBytes < chunkBytes) continue
    yield Buffer.concat(parts.splice(0))
    sizeBytes = 0
  }
  if (sizeBytes > 0) yield Buffer.concat(parts)
}
