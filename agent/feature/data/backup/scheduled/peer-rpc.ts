import type { Tunnels } from '../../../../../mesh/tunnel/tunnels.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { StoredSnapshot } from './name.ts'

/** A node's report of the snapshots on its disk and in its destinations. */
export interface SnapshotInventory {
  node: string
  /** Newest first. */
  own: StoredSnapshot[]
  /** False when its disk is too full to take one more. */
  hasRoom: boolean
  destinations: DestinationState[]
  /** Always true. Release 0.6.0 would otherwise not leave the uploads to this node. */
  readsSettings?: boolean
  /** When a trial restore last passed on this node. */
  checkedMs?: number
}

export interface DestinationState {
  address: string
  snapshots: StoredSnapshot[]
  /** Why it could not be read or written. */
  problem?: string
}

export interface SnapshotNews {
  /** The inventories of the keepers and of the nodes with snapshots or destinations. */
  inventories: SnapshotInventory[]
}

/** With `afresh` the destinations are listed again. Otherwise their cached state is returned. */
export const inventoryCall = new PeerCall<{ afresh?: boolean }, SnapshotInventory>('snapshot-holdings', 45_000)
export const fileCall = new PeerCall<{ name: string }>('snapshot-file', 120_000)
/**
 * Announces a new snapshot. The node responds with its inventory once it has fetched the snapshot, if it should, and
 * copied it to its destinations.
 */
export const newSnapshotCall = new PeerCall<SnapshotNews, SnapshotInventory>('snapshot-news', 120_000)
/** Answered when the node has removed all snapshots that exceed `keep`. */
export const pruneCall = new PeerCall<object, void>('snapshot-prune', 120_000)

interface Answering {
  stock: { holdings(afresh?: boolean): Promise<SnapshotInventory>; read(name: string): AsyncIterable<Uint8Array> }
  receiveNews(news: SnapshotNews, from: string): Promise<SnapshotInventory>
  pruneAll(): Promise<void>
}

export function servePeerCalls(tunnels: Tunnels, open: () => Promise<Answering>): void {
  inventoryCall.serve(tunnels, async ({ afresh }) => (await open()).stock.holdings(afresh))
  newSnapshotCall.serve(tunnels, async (news, peer) => (await open()).receiveNews(news, peer))
  pruneCall.serve(tunnels, async () => (await open()).pruneAll())
  fileCall.serveBytes(tunnels, async function* ({ name }) {
    yield* (await open()).stock.read(name)
  })
}
