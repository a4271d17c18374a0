/** The outcome of one probe run. */
export interface ProbeOutcome {
  succeeded: boolean
  /** Counts as a success, but is reported in an event. */
  isWarning?: boolean
  /** For the event. */
  message: string
}
