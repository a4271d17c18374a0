/** How a probe went, once. */
export interface ProbeOutcome {
  succeeded: boolean
  /** It counts as a success, and people should know of it. */
  isWarning?: boolean
  /** For the event. */
  message: string
}
