import { createHash } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import { sizeText } from '../../../api/schema/size-text.ts'
import { answered, type PinnedFlags, retrying } from '../command/long-command.ts'
import { askNode } from '../command/running-node.ts'
import { type CommandContext, CommandError } from '../command.ts'
import { beginUploadCall, type Content, endUploadCall, maxChunkBytes, uploadChunkCall } from './rpc.ts'

const minChunkBytes = 16 * 1024
/** Chunks are sized to take about this long, well within the API's deadline for a request's body. */
const chunkMs = 8000
const patienceMs = 10 * 60_000

export interface Uploaded {
  /** On the node. */
  path: string
  /** Call it after success. After a failure, the file spares the next attempt its upload. Never rejects. */
  remove(): Promise<void>
}

/** Copies a file to the node, and continues an earlier upload of the same content. `name` is for messages. */
export async function upload(
  flags: PinnedFlags,
  file: FileHandle,
  name: string,
  context: CommandContext,
): Promise<Uploaded> {
  const { node } = flags.remote
  const content = await measure(file)
  const show = (text: string): void => {
    if (context.isTerminal && process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text}`)
  }
  let chunkBytes = 4 * minChunkBytes
  try {
    let state = await askNode(flags, beginUploadCall, content)
    while (state.path === undefined) {
      const offset = state.receivedBytes
      show(`Uploading to ${node}: ${sizeText(offset)} of ${sizeText(content.sizeBytes)}`)
      const bytes = await read(file, offset, chunkBytes)
      if (bytes.length === 0) throw new Error('the file has changed: repeat the command')
      state = await retrying(patienceMs, context, async () => {
        const [sent, startMs] = [bytes.subarray(0, chunkBytes), performance.now()]
        // This size stays if the request fails.
        chunkBytes = minChunkBytes
        const next = await answered(
          askNode(flags, uploadChunkCall, { ...content, offset, data: Bun.zstdCompressSync(sent) }),
        )
        const growth = Math.min(2, chunkMs / (performance.now() - startMs))
        chunkBytes = Math.max(minChunkBytes, Math.min(maxChunkBytes, Math.floor(sent.length * growth)))
        return next
      })
    }
    // If the removal fails, the file expires.
    return { path: state.path, remove: () => answered(askNode(flags, endUploadCall, content)).catch(() => {}) }
  } catch (error) {
    throw new CommandError(`cannot upload ${name} to ${node}: ${(error as Error).message}`)
  } finally {
    show('')
  }
}

async function read(file: FileHandle, offset: number, sizeBytes: number): Promise<Uint8Array> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(sizeBytes), 0, sizeBytes, offset)
  return buffer.subarray(0, bytesRead)
}

/** The whole file, whatever its position. */
export async function* chunksOf(file: FileHandle): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ;) {
    const bytes = await read(file, offset, maxChunkBytes)
    if (bytes.length === 0) return
    offset += bytes.length
    yield bytes
  }
}

async function measure(file: FileHandle): Promise<Content> {
  const hash = createHash('sha256')
  for await (const bytes of chunksOf(file)) hash.update(bytes)
  return { sha256: hash.digest('hex'), sizeBytes: (await file.stat()).size }
}
