/** The node rejects the pod at admission. */
export class RejectionError extends Error {
  override readonly name = 'RejectionError'
  /** @param reason the event's reason, as the kubelet reports it */
  constructor(
    readonly reason: string,
    message: string,
  ) {
    super(message)
  }
}

/** The pod needs hardware or disk space that may still appear or become free. */
export class HardwareUnavailableError extends Error {
  override readonly name = 'WaitError'
  /** The event's reason. */
  readonly reason: string

  constructor(reason: string, message: string) {
    super(message)
    this.reason = reason
  }
}
