/** A former member's end of a rejoin. */
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { keyPair } from 'hypercore-crypto'
import type { PeerKey } from '../../link/links.ts'
import { knownFeatureLevel } from '../../log/codec/feature-level.ts'
import type { Revision } from '../../store/store.ts'
import { isSignedConnection, type Joined, JoinMessages, type JoinResponse, signConnection } from '../join-protocol.ts'
import type { NodeKey } from '../node-key.ts'
import { isInvited } from './invitation.ts'

/** The restored cluster's first message. A `RejoinRequest` and a `JoinResponse` follow. */
export interface RejoinOffer {
  format: 1
  /** The signature of this connection by the cluster's first key. */
  proof: string
  lineage: string
  /** The signature of this connection by the lineage's key. */
  lineageProof: string
  /** Absent until an administrator has admitted the node. */
  invitation?: string
  /** The public join key of each of the cluster's key sets. */
  joinKeys: string[]
  /** See `lockoutCount`. */
  lockouts: number
}

export interface RejoinRequest {
  format: 1
  /** The signature of this connection by the node's key. */
  signature: string
  featureLevel: number
  revision: Revision
  /** The nodes that its own state trusts or awaits. */
  nodes: PeerKey[]
  /** It has verified its invitation, and will leave its cluster if it is admitted. */
  accepts: boolean
  declined?: string
}

/** What a node knows of its own cluster. */
export interface OwnCluster {
  clusterKey: string
  recoveryPublicKey: string | undefined
  /** The lineages that it is or was a member of. */
  lineages: readonly string[]
  lockouts: number
  /** The join key of the key set that its unmerged changes may be encrypted with, if it has any. */
  neededJoinKey: string | undefined
  hasQuorum: boolean
  revision: Revision
  nodes: PeerKey[]
}

export const missingKeysReason =
  'its unmerged changes may be encrypted with keys from a later rotation: restore a newer backup, or run skein recover on that node'

/** Why the node must not follow an invitation, or undefined if it may. Pure. */
export function declineReason(offer: RejoinOffer, own: OwnCluster, nodeKey: NodeKey): string | undefined {
  if (own.hasQuorum) return 'its own cluster has quorum again'
  if (own.recoveryPublicKey === undefined)
    return 'it knows no recovery key, so it cannot verify an invitation: run skein node rejoin on that node'
  if (offer.lockouts < own.lockouts)
    return 'the keys of this cluster were exposed after the backup: run skein keys rotate --exposed, then skein node admit'
  if (own.neededJoinKey !== undefined && !offer.joinKeys.includes(own.neededJoinKey)) return missingKeysReason
  if (offer.invitation !== undefined && !isInvited(nodeKey, own.recoveryPublicKey, offer.lineage, offer.invitation))
    return 'it knows another recovery key: run skein node admit with the newest recovery key'
  return undefined
}

/** `waiting` says why the node has not joined. */
export type RejoinOutcome = { joined: Joined } | { waiting: string }

/**
 * Reports to the restored cluster at the other end, and joins it if that has invited this node. Throws if the other end
 * is not a later lineage of this node's cluster. Closes the stream.
 */
export async function requestRejoin(
  stream: NoiseSecretStream,
  nodeKey: NodeKey,
  describe: () => Promise<OwnCluster>,
): Promise<RejoinOutcome> {
  const messages = new JoinMessages(stream)
  try {
    const { handshakeHash } = stream
    const received = await messages.receive<RejoinOffer>()
    const offer = { proof: '', lineage: '', lineageProof: '', joinKeys: [], lockouts: 0, ...received } as RejoinOffer
    const own = await describe()
    const isGenuine =
      isSignedConnection('cluster', handshakeHash, offer.proof, own.clusterKey) &&
      isSignedConnection('cluster', handshakeHash, offer.lineageProof, offer.lineage)
    if (!isGenuine) throw new Error('the responding node is not of this cluster')
    if (own.lineages.includes(offer.lineage)) throw new Error('the responding node is not of a later restore')
    const declined = declineReason(offer, own, nodeKey)
    const accepts = declined === undefined && offer.invitation !== undefined
    const signature = signConnection('node', handshakeHash, keyPair(Buffer.from(nodeKey.seed, 'hex')).secretKey)
    const { revision, nodes } = own
    messages.send<RejoinRequest>({
      format: 1,
      signature,
      featureLevel: knownFeatureLevel,
      revision,
      nodes,
      accepts,
      declined,
    })
    const response = (await messages.receive<JoinResponse>()) as JoinResponse
    // Anybody who has the cluster's keys can respond, so a response counts only after a verified invitation.
    if (!accepts) return { waiting: declined ?? 'it has not been admitted with skein node admit' }
    return 'joined' in response ? response : { waiting: 'later' in response ? response.later : response.refused }
  } finally {
    messages.close()
  }
}
