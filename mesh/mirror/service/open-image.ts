import type { ImageFile } from '../ports.ts'

export interface OpenImage extends ImageFile {
  /** Linux reports a lost write only once, and the core ignores it while it closes. */
  readonly syncError: Error | undefined
  /** Called with the bytes of each write that has succeeded. */
  onWritten: ((bytes: Uint8Array) => void) | undefined
  /** Set while the cache is known to be right, so that opening the image need not drop it. */
  keepsCache: boolean
  close(): Promise<void>
}
