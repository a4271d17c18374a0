/** A node that was off for years uses these calls to catch up, so every release must keep serving them. */

import { anyRole } from '../../../../../mesh/link/links.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { NodeReport, SignedManifest } from '../shared/kind.ts'

export interface FileRequest {
  sha256: string
  /** The response is these bytes as one zstd frame. Without ranges, it is the index of the file's chunks. */
  ranges?: [offset: number, length: number][]
  /** The caller cannot start without the file, so the sender's transfer hours do not apply. */
  isUrgent?: boolean
}

export const fileCall = new PeerCall<FileRequest>('upgrade-file', 120_000, anyRole)

/** The release to which the cluster was upgraded. */
export const releaseCall = new PeerCall<object, SignedManifest | null>('upgrade-release', 20_000)

/** An edge node may not write the Upgrade, so a full peer stores its report. */
export const edgeReportCall = new PeerCall<{ report: NodeReport; resourceVersion?: string }, { isConflict: boolean }>(
  'upgrade-report',
  30_000,
  ['edge'],
)
