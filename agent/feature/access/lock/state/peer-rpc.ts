import { anyRole, type PeerKey } from '../../../../../mesh/link/links.ts'
import type { KeyFiles } from '../../../../cluster/recovery-key-files.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'

export interface Deposit {
  method: 'neighbour' | 'cluster'
  /** Hex. The signature is the boot key's, of `depositText`. Without `held`, the caller's share is deleted. */
  held?: { bootKey: string; share: string; signature: string }
}

/** Signed, so that a node cannot replace the share of another node by naming its boot key. */
export const depositText = (owner: PeerKey): Buffer => Buffer.from(`skein lock deposit ${owner}`)

export interface RecoveryPublicKey {
  publicKey?: string
  keyNumber: number
  /** Only on request. Nodes of 0.6.0 leave it out. */
  files?: KeyFiles[]
}

export const depositCall = new PeerCall<Deposit, void>('lock-share', 10_000, anyRole)
/** For edge nodes, which have no keyring. */
export const recoveryKeyCall = new PeerCall<{ withFiles: true } | null, RecoveryPublicKey>(
  'lock-recovery-key',
  10_000,
  anyRole,
)
/** A full peer reports a new recovery key to the edge nodes that are linked to it. */
export const recoveryChangedCall = new PeerCall<null, void>('lock-recovery-changed', 10_000)
export const approvalCall = new PeerCall<{ owner: PeerKey; address: string }, boolean>('lock-approve', 10_000)
