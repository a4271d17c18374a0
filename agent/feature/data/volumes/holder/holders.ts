import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { HolderReport, HolderReports } from './report.ts'

/** What the holder provides to later features, as `holders`. */
export interface Holders extends HolderReports {
  /** This node's reports, which may be a few seconds old. */
  own(): HolderReport[]
  /** From the local cache. */
  volumes(): ReplicatedVolume[]
  /** Deletes an orphan's image on a node, or one diverged version of any image. */
  purge(node: string, volume: string, divergedSnapshot?: string): Promise<void>
  /** Makes this node the primary of a mirrored volume without quorum. */
  force(volume: string): Promise<{ epoch: number }>
}
