/** Why a volume could not be set up. */
export class SetupError extends Error {
  override readonly name = 'SetupError'

  /** @param kind `waiting`: an expected delay that is not reported at first; `exhausted`: the pod fails */
  constructor(
    message: string,
    readonly kind: 'failed' | 'waiting' | 'exhausted' = 'failed',
  ) {
    super(message)
  }
}
