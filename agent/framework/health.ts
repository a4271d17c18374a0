/** A health check that fails now. A component reports these by `failures` of its part, see `agent/framework/feature.ts`. */
export interface HealthFailure {
  /** A stable name in lower case with dashes, such as `pod-to-pod`: a metric label, and the reason of the Node's condition. */
  check: string
  /** What does not work. Say "this node" in it. It is written to the Node when it changes, so it holds no counters or times. */
  message: string
  /** What the administrator should do. */
  remedy: string
  /** The other node, for a check of the path to it. */
  peer?: string
}

/** The failure as one sentence of `skein status`, an alert or the dashboard. */
export const failureText = ({ message, remedy }: HealthFailure): string => `${message}: ${remedy}`
