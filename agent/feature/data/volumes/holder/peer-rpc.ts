import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { HolderReport } from './report.ts'

export const holderReportsCall = new PeerCall<{ volume?: string; verifies?: boolean }, HolderReport[]>(
  'volume-holder-reports',
  10_000,
)

export const purgeImageCall = new PeerCall<{ volume: string; divergedSnapshot?: string }, void>(
  'volume-image-purge',
  60_000,
)
