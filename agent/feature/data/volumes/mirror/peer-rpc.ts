import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { Generations } from './decisions.ts'
import type { Endpoints } from './endpoints.ts'

/** The primary asks its peer to connect. */
export interface Offer {
  kind: 'offer'
  epoch: number
  /** As the peer sees them. */
  endpoints: Endpoints
  /** New for each offer, so that no connection comes about without one. It is never stored. */
  secret: string
  generations: Generations
  /** See `StoredNote.discarded`. */
  discarded?: string[] | undefined
  sizeBytes: number
}

export type MirrorMessage =
  | Offer
  /** The primary fetches the peer's ticket, or returns it. */
  | { kind: 'ticket'; returned?: string }
  /** The peer asks for an offer. */
  | { kind: 'ready' }

export interface MirrorResponse {
  ticket?: string | undefined
}

export const mirrorCall = new PeerCall<MirrorMessage & { volume: string }, MirrorResponse>('volume-mirror', 15_000)

/** Makes the called node the primary without quorum. */
export const forceMirrorCall = new PeerCall<{ volume: string }, { epoch: number }>('volume-mirror-force', 30_000)
