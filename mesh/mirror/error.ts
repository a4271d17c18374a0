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
  /** The mirror process cannot carry out an agent's request, for example in the volume's present role. */
  | 'invalid-request'
  /** The two images belong to different volumes, or are divided differently. */
  | 'mismatch'
  /** The image has seen a later epoch. */
  | 'old-epoch'
  | 'out-of-range'
  /** The image has left its primary, which may have confirmed writes without it. */
  | 'outdated'
  /** The peer sent a message that is not allowed at this point. */
  | 'protocol'
  /** The image file has not been enlarged to the volume's size. */
  | 'too-small'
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
