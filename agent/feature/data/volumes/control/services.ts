import type { LevelUse } from '../../../../framework/state/declaration.ts'
import type { HolderReports } from '../holder/report.ts'

/** What the controllers need of the node, beside the API. */
export interface VolumeServices {
  holderReports: HolderReports
  /** Raises the feature level, by default to that of replicated volumes, or returns what prevents that and what to do. */
  raiseLevel(use?: LevelUse): Promise<string | undefined>
}
