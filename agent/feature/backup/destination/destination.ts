/** A place to store snapshots: a local folder, a folder on an SFTP server, or a prefix in an S3 bucket. */
export interface Destination {
  /** All its files, including those that are not Skein's. */
  list(): Promise<StoredFile[]>
  read(name: string): AsyncIterable<Uint8Array>
  /** Writes atomically: the name never refers to a partial file. */
  write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>
  /** A missing file is not an error, because several nodes may share a destination. */
  remove(name: string): Promise<void>
  close?(): void
}

export interface StoredFile {
  name: string
  sizeBytes: number
}

/** The timeout for each response of a server. */
export const destinationTimeoutMs = 120_000

/** A unique temporary name for a file that is being written, so that two writers do not collide. */
export function partialName(name: string): string {
  return `${name}.${crypto.randomUUID().slice(0, 8)}.part`
}

/** The name that a partial file was to get; undefined for any other file. */
export function finalName(name: string): string | undefined {
  const ending = name.slice(-'.12345678.part'.length)
  return /^\.[0-9a-f]{8}\.part$/.test(ending) ? name.slice(0, -ending.length) : undefined
}
