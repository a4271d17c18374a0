/** A stream is a series of frames, each after its length in four bytes: changes that zstd has compressed, an empty one, and the digest. */
import { promisify } from 'node:util'
import { zstdDecompress } from 'node:zlib'
import type { Window } from '../../../../../../mesh/mirror/snapshots/changes.ts'
import { StreamError } from '../image-file.ts'

/** Small changes are compressed together. The frames depend only on the changes, so a stream can be resumed. */
const batchBytes = 2 ** 20
const maxFrameBytes = 3 * batchBytes

export const xor = (a: string, b: string): string => (BigInt(`0x${a}`) ^ BigInt(`0x${b}`)).toString(16)

function frame(body: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), body])
  bytes.writeUInt32LE(body.length)
  return bytes
}

/** Returns the digest of the changes. */
export async function* encodeStream(windows: AsyncIterable<Window>): AsyncGenerator<Uint8Array, string> {
  let [batch, length, digest] = [[] as Uint8Array[], 0, '0']
  for await (const window of windows) {
    digest = xor(digest, window.digest)
    length += window.bytes.length
    if (window.bytes.length > 0) batch.push(window.bytes)
    if (length === 0 || (length < batchBytes && window.nextOffset !== undefined)) continue
    yield frame(await Bun.zstdCompress(Buffer.concat(batch), { level: 1 }))
    ;[batch, length] = [[], 0]
  }
  yield Buffer.concat([frame(new Uint8Array()), frame(Buffer.from(digest))])
  return digest
}

/** Applies one frame while it receives the next. Returns the digest of the changes. */
export async function decodeStream(
  stream: AsyncIterable<Uint8Array>,
  apply: (changes: Uint8Array) => Promise<unknown>,
): Promise<string> {
  const failed = ({ message }: Error): never => {
    throw new StreamError(`the changes were not applied: ${message}`)
  }
  let applying: Promise<unknown> | undefined
  let hasEnded = false
  try {
    for await (const body of framesOf(stream)) {
      if (hasEnded) return xor('0', body.toString())
      hasEnded = body.length === 0
      if (hasEnded) continue
      const changes = await promisify(zstdDecompress)(body, {
        maxOutputLength: maxFrameBytes,
        chunkSize: batchBytes,
      }).catch(failed)
      await applying
      applying = apply(changes).catch(failed)
      applying.catch(() => {})
    }
    throw new Error('the stream has ended early')
  } finally {
    await applying
  }
}

async function* framesOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let [parts, missingBytes] = [[] as Uint8Array[], 0]
  for await (const chunk of stream) {
    parts.push(chunk)
    for (missingBytes -= chunk.length; missingBytes <= 0;) {
      const bytes = Buffer.concat(parts)
      const end = 4 + (bytes.length < 4 ? 0 : bytes.readUInt32LE())
      if (end > maxFrameBytes) throw new StreamError('the stream is not that of an ext4 volume')
      missingBytes = end - bytes.length
      parts = [missingBytes > 0 ? bytes : bytes.subarray(end)]
      if (missingBytes <= 0) yield bytes.subarray(4, end)
    }
  }
}
