/**
 * A place to store backups: a local folder, a folder on an SFTP server, or a prefix in an S3 bucket. Names may contain
 * subfolders, which `write` creates. They are not validated here.
 */
export interface Destination {
  /** The files at the top or in a subfolder, including those that are not Skein's. A missing subfolder is empty. */
  list(folder?: string): Promise<StoredFile[]>
  /** The names of the folders in a subfolder. */
  folders(folder: string): Promise<string[]>
  /** Undefined if the file does not exist. */
  sizeOf(name: string): Promise<number | undefined>
  read(name: string, range?: ByteRange): AsyncIterable<Uint8Array>
  /** Writes atomically: the name never refers to a partial file. */
  write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>
  /** A missing file is not an error, because several nodes may share a destination. */
  remove(name: string): Promise<void>
  /** Whether the server itself removes Skein's files. `sample` is the name of a stored backup. Never rejects. */
  checkExpiry?(sample?: string): Promise<ExpiryCheck>
  close?(): void
}

export interface ExpiryCheck {
  /** False if the server did not show its rules. */
  isKnown: boolean
  problem?: string
}

export interface StoredFile {
  name: string
  sizeBytes: number
}

/** Not empty, and inside the file. `end` is exclusive. */
export interface ByteRange {
  start: number
  end: number
}

/** `a` and `a/b` for `a/b/file`. */
export function parentsOf(name: string): string[] {
  const parts = name.split('/').slice(0, -1)
  return parts.map((_, index) => parts.slice(0, index + 1).join('/'))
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
