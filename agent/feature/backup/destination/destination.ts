/** Somewhere that files lie: a folder of this machine, one of an SFTP server, or a prefix in a bucket. */
export interface Destination {
  /** All files in it, other people's too. */
  list(): Promise<StoredFile[]>
  read(name: string): AsyncIterable<Uint8Array>
  /** Under its name it is there whole, or not at all. */
  write(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>
  /** One that is gone already is no failure: several nodes may share a destination. */
  remove(name: string): Promise<void>
  close?(): void
}

export interface StoredFile {
  name: string
  sizeBytes: number
}

/** For each answer of a server. */
export const destinationTimeoutMs = 120_000

/** What a file is called while it is written: two writers of one file do not meet. */
export function partialName(name: string): string {
  return `${name}.${crypto.randomUUID().slice(0, 8)}.part`
}

/** The name that a partial file was to get; undefined for any other file. */
export function finalName(name: string): string | undefined {
  const ending = name.slice(-'.12345678.part'.length)
  return /^\.[0-9a-f]{8}\.part$/.test(ending) ? name.slice(0, -ending.length) : undefined
}
