/** The keys and proofs of a rejoin. ../DESIGN.md says whom each one keeps out. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import { keyPair } from 'hypercore-crypto'
import sodium from 'sodium-universal'
import type { PeerKey } from '../../link/links.ts'
import type { Keyring } from '../keyring.ts'
import { deriveKey, keySets } from '../keys/key-sets.ts'
import { boxPublicKey } from '../keys/sealed-keys.ts'
import type { NodeKey } from '../node-key.ts'
import { type RecoveryKey, recoverySecret, sharedSecret } from '../recovery-key.ts'

type KeyPair = ReturnType<typeof keyPair>

/** Identifies one restore or recovery. Undefined for a cluster that has had none since this was introduced. */
export function lineageKeyPair({ operations: { lineageSeed } }: Pick<Keyring, 'operations'>): KeyPair | undefined {
  return lineageSeed === undefined ? undefined : keyPair(Buffer.from(lineageSeed, 'hex'))
}

/** The public key of `lineageKeyPair`, in hex. */
export function lineageOf(keyring: Pick<Keyring, 'operations'>): string | undefined {
  return lineageKeyPair(keyring)?.publicKey.toString('hex')
}

/** The key pair with which a former member dials. It is not secret: it only selects the service and the record. */
export function rejoinKeyPair(clusterKey: string, node: PeerKey): KeyPair {
  return keyPair(createHash('sha256').update(`skein rejoin ${clusterKey} ${node}`).digest())
}

/** Invites one node into one lineage. Only the recovery key and that node's own key can compute the result. */
export function invitationProof(recoveryKey: RecoveryKey, lineage: string, node: PeerKey): string {
  return proofOf(sharedSecret(recoverySecret(recoveryKey), boxPublicKey(Buffer.from(node, 'hex'))), lineage, node)
}

export function isInvited(nodeKey: NodeKey, recoveryPublicKey: string, lineage: string, proof: string): boolean {
  const { publicKey, secretKey } = keyPair(Buffer.from(nodeKey.seed, 'hex'))
  const secret = Buffer.alloc(32)
  sodium.crypto_sign_ed25519_sk_to_curve25519(secret, secretKey)
  const shared = sharedSecret(secret, Buffer.from(recoveryPublicKey, 'hex'))
  const [expected, given] = [Buffer.from(proofOf(shared, lineage, publicKey.toString('hex'))), Buffer.from(proof)]
  return expected.length === given.length && timingSafeEqual(expected, given)
}

/** Changes with each key rotation, which therefore ends all invitations, as it revokes all tokens. */
export function invitationStamp(keyring: Keyring, node: PeerKey): string {
  return createHmac('sha256', deriveKey(keySets(keyring).at(-1)!, 'skein invitation stamp'))
    .update(node)
    .digest('hex')
}

function proofOf(shared: Uint8Array, lineage: string, node: PeerKey): string {
  return createHmac('sha256', shared).update(`skein invitation ${lineage} ${node}`).digest('hex')
}
