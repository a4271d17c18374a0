/** The outcome of one probe run. */
export interface ProbeOutcome {
  /** `unknown`: the probe could not run or finish. That says nothing about the container, so it changes no result. */
  result: 'success' | 'failure' | 'unknown'
  /** Counts as a success, but is reported in an event. */
  isWarning?: boolean
  /** The result is unknown because the container runtime is not running. */
  isRuntimeDown?: boolean
  /** For the event. */
  message: string
}
