import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { StoredSnapshot } from './name.ts'

/** What a node tells of the snapshots that it has, and of those in its destinations. */
export interface Holdings {
  node: string
  /** Newest first. */
  own: StoredSnapshot[]
  /** False when its disk is too full to take one more. */
  hasRoom: boolean
  destinations: DestinationState[]
  /** When it last restored one on trial, and all was right. */
  checkedMs?: number
}

export interface DestinationState {
  address: string
  snapshots: StoredSnapshot[]
  /** Why it could not be read or written. */
  problem?: string
}

/** `afresh`: destinations are looked into, where they are else told as last seen. */
export const holdingsCall = new PeerCall<{ afresh?: boolean }, Holdings>('snapshot-holdings', 45_000)
export const fileCall = new PeerCall<{ name: string }>('snapshot-file', 120_000)
/** There is a new snapshot: answered when the node has fetched it, if it is to, and has copied it to its destinations. */
export const newsCall = new PeerCall<object, void>('snapshot-news', 120_000)
/** Answered when the node has removed all snapshots that exceed `keep`. */
export const pruneCall = new PeerCall<object, void>('snapshot-prune', 120_000)

interface Answering {
  stock: { holdings(afresh?: boolean): Promise<Holdings>; read(name: string): AsyncIterable<Uint8Array> }
  tend(): Promise<unknown>
  pruneAll(): Promise<void>
}

export function servePeerCalls(tunnels: Tunnels, open: () => Promise<Answering>): void {
  holdingsCall.serve(tunnels, async ({ afresh }) => (await open()).stock.holdings(afresh))
  newsCall.serve(tunnels, async () => void (await (await open()).tend()))
  pruneCall.serve(tunnels, async () => (await open()).pruneAll())
  fileCall.serveBytes(tunnels, async function* ({ name }) {
    yield* (await open()).stock.read(name)
  })
}
