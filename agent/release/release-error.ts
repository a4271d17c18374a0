export type ReleaseErrorCode =
  'invalid-key' | 'invalid-signature' | 'untrusted-key' | 'invalid-manifest' | 'missing-target' | 'wrong-content'

/** A release or signing key was rejected. The message is written for the administrator. */
export class ReleaseError extends Error {
  readonly code: ReleaseErrorCode

  constructor(code: ReleaseErrorCode, message: string) {
    super(message)
    this.name = 'ReleaseError'
    this.code = code
  }
}
