/** A warning of a health check, in the form of `failures` in the status and of the Node's condition. */
export interface HealthFailure {
  /** The warning's code, such as `pod-to-pod`: a metric label, and the reason of the Node's condition. */
  check: string
  /** What does not work. */
  message: string
  /** What the administrator should do. */
  remedy: string
  /** The other node, for a check of the path to it. */
  peer?: string
}

/** The failure as one line. */
export const failureText = ({ message, remedy }: HealthFailure): string => `${message}: ${remedy}`
