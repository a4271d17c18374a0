export type MirrorErrorCode =
  /** The primary or standby was closed. */
  | 'closed'
  /** The connection broke, or was replaced. */
  | 'disconnected'
  /** The disk returned an error. The image must be opened again. */
  | 'disk-failed'
  /** The disk has no room for a write. */
  | 'disk-full'
  /** The standby was a primary, and has writes that it confirmed alone. */
  | 'diverged'
  /** The image is in the middle of a resync, or has never had one. */
  | 'inconsistent'
  /** The two images belong to different volumes, or differ in their geometry. */
  | 'mismatch'
  /** The image has seen a later epoch. */
  | 'old-epoch'
  | 'out-of-range'
  /** The peer sent a message that is not allowed at this point. */
  | 'protocol'
  /** The images were not mirrors of each other, and the standby is not recorded as outdated. */
  | 'unpaired'
  /** The metadata file is damaged, or has a later format. */
  | 'unreadable'

export class MirrorError extends Error {
  readonly code: MirrorErrorCode

  constructor(code: MirrorErrorCode, message: string, cause?: unknown) {
    super(message, { cause })
    this.code = code
  }
}

export const isDiskFull = (error: unknown): boolean => error instanceof MirrorError && error.code === 'disk-full'
