import type { HolderReports } from '../holder/report.ts'

/** What the controllers need of the node, beside the API. */
export interface VolumeServices {
  holderReports: HolderReports
  /** Raises the feature level, or returns what prevents that and what to do. */
  raiseLevel(): Promise<string | undefined>
}
