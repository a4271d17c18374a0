import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { PeerCall, type PeerResult, type Peers } from '../../../framework/peer-rpc.ts'
import type { DiskUsage, NodeStorage } from './shared/overview.ts'

export interface OwnStorage extends DiskUsage {
  state: 'ready'
}

export const nodeStorageCall = new PeerCall<null, OwnStorage>('storage-format', 10_000)

/** Queries every member once. Needs no quorum. */
export async function queryNodes(peers: Peers, own: () => Promise<OwnStorage>): Promise<NodeStorage[]> {
  const results: PeerResult<OwnStorage>[] = await nodeStorageCall.askAll(peers, null, own)
  return peers.members().map(({ key, name: node }) => {
    const result = results.find(({ peer }) => peer.key === key)
    if (result && result.error === undefined) return { node, ...result.response }
    return { node, state: result?.error instanceof UnknownPurposeError ? 'not-ready' : 'unreachable' }
  })
}
