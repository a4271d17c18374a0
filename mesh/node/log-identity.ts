import { createHash } from 'node:crypto'
import { keyPair } from 'hypercore-crypto'
import { clusterKeyPair } from '../identity/cluster-key.ts'
import type { Keyring } from '../identity/keyring.ts'
import type { NodeKey } from '../identity/node-key.ts'
import { lineageOf } from '../identity/rejoin/invitation.ts'

/** The keys that identify the replicated log and this node in it. */
export function logIdentity(nodeKey: NodeKey, keyring: Keyring) {
  const { seed, generation } = keyring.operations
  return {
    id: keyPair(Buffer.from(nodeKey.seed, 'hex')).publicKey.toString('hex'),
    seed: Buffer.from(seed, 'hex'),
    generation,
    lineage: lineageOf(keyring),
    secret: createHash('sha256').update('skein raft log').update(nodeKey.seed).digest(),
    cluster: clusterKeyPair(keyring).publicKey.toString('hex'),
  }
}
