/** Why a volume is not there for its pod. */
export class SetupError extends Error {
  override readonly name = 'SetupError'

  /** @param kind `waiting`: as is usual for a while, and nothing to tell of at first; `exhausted`: the pod fails for it */
  constructor(
    message: string,
    readonly kind: 'failed' | 'waiting' | 'exhausted' = 'failed',
  ) {
    super(message)
  }
}
