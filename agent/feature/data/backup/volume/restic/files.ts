import type { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import type { ByteRange, StoredFile } from '../../destination/destination.ts'

/** The files of one restic repository, named as in restic's REST protocol: `config`, or `TYPE/SHA256`. */
export interface RepositoryFiles {
  /** The key set whose password opens the repository, unless it is the cluster's first. */
  readonly keyId?: string
  list(type: string): Promise<StoredFile[]>
  /** Undefined if the file does not exist. */
  sizeOf(file: string): Promise<number | undefined>
  read(file: string, range?: ByteRange): Promise<Uint8Array>
  write(file: string, content: Uint8Array): Promise<void>
  remove(file: string): Promise<void>
}

/** Files pass through memory. A pack has 4 MiB plus at most one blob, but the blob of a huge directory can be large. */
export const maxFileBytes = 128 * 1024 * 1024

export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const parts: Uint8Array[] = []
  let sizeBytes = 0
  for await (const chunk of chunks) {
    sizeBytes += chunk.byteLength
    if (sizeBytes > maxFileBytes) throw new Error(`a file of the repository is larger than ${maxFileBytes} bytes`)
    parts.push(chunk)
  }
  return Buffer.concat(parts)
}

export function pacedReads(files: RepositoryFiles, limit: RateLimit, signal?: AbortSignal): RepositoryFiles {
  return {
    ...files,
    async read(file, range) {
      const content = await files.read(file, range)
      for await (const _ of limit.paced(content)) signal?.throwIfAborted()
      return content
    },
  }
}
