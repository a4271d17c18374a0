import type { Route } from '../../../../../mesh/mirror/service/control.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { OfferedImage, WaiverNotice } from './decisions.ts'

/** The primary asks its standby to accept a connection. */
export interface Offer extends OfferedImage {
  kind: 'offer'
  /** As the standby sees it. */
  route: Route
  /** New for each offer. Only the two mirror processes keep it, in memory. */
  key: string
}

/** With `ready`, the standby asks for an offer. With `ping`, it only tests the primary's agent. */
export type MirrorMessage = Offer | { kind: 'ready' } | { kind: 'ping' } | { kind: 'waiver'; notice: WaiverNotice }

export const mirrorCall = new PeerCall<MirrorMessage & { volume: string }, void>('volume-mirror-pairing', 15_000)

/** Makes the called node the primary without quorum. */
export const forceMirrorCall = new PeerCall<{ volume: string }, { epoch: number }>('volume-mirror-force', 30_000)
