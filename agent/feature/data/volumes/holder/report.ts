import type { HolderReport } from '../decision/holder-report.ts'

export type { HolderReport }

export interface HolderReports {
  /**
   * Rejects if the node does not answer. Without `volume`, all of the node's images.
   * @param verifies starts a scrub of the volume, unless one has ended recently.
   */
  ask(node: string, volume?: string, verifies?: boolean): Promise<HolderReport[]>
}

/** How much data the node's image of a volume has, with its snapshots. Empty if the node does not say. */
export async function contentOn(
  holders: HolderReports,
  node: string,
  volume: string,
): Promise<{ contentBytes?: number }> {
  const [report] = await holders.ask(node, volume).catch(() => [])
  return report?.usedBytes === undefined ? {} : { contentBytes: report.usedBytes + (report.snapshotBytes ?? 0) }
}
