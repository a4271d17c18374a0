import type { HolderReport } from '../decision/holder-report.ts'

export type { HolderReport }

export interface HolderReports {
  /** Rejects if the node does not answer. Without `volume`, all of the node's images. */
  ask(node: string, volume?: string): Promise<HolderReport[]>
}
