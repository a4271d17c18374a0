import type { ByteString } from './backend.ts'

/** A part of a file that fails its checksum. */
export interface Damage {
  file: string
  offset: number
  /** For a block of a table: the keys that cannot be read, both included. */
  keys?: { first: ByteString; last: ByteString }
}

/** What was saved cannot be read back. Nothing is changed on the disk. */
export class DamagedFile extends Error implements Damage {
  readonly code = 'EDAMAGED'
  readonly file: string
  readonly offset: number
  readonly what: string
  readonly keys: Damage['keys']

  constructor(file: string, offset: number, what: string, keys?: Damage['keys']) {
    super(`${file} is damaged at offset ${offset}: ${what}`)
    this.file = file
    this.offset = offset
    this.what = what
    this.keys = keys
  }
}

export function isDamagedFile(error: unknown): error is DamagedFile {
  return (error as Partial<DamagedFile> | undefined)?.code === 'EDAMAGED'
}

/** Every later write of a store that failed to write once: nobody knows what of it reached the disk. */
export class StorePoisoned extends Error {
  /** Of the first failure: ENOSPC, EIO ... */
  readonly code: string

  constructor(directory: string, code: string, cause: Error) {
    const advice = code === 'ENOSPC' ? 'free some disk space and restart' : 'check the disk and restart'
    super(`${directory} no longer accepts writes: ${cause.message}; acknowledged writes are safe: ${advice}`, { cause })
    this.code = code
  }
}
