/** What the replicated state holds about key rotation. agent/feature/access/keys/DESIGN.md explains the protocol. */
import type { PeerKey } from '../../link/links.ts'

/** `isolate` occurs only after an exposure. The old keys are retired in the step from `switched` to `complete`. */
export type RotationPhase = 'isolate' | 'spread' | 'switched' | 'complete'

export interface Exposure {
  sinceMs: number
  /** The names of the removed nodes. */
  stolen: string[]
  /** The node on which the command was given. It is trusted even if it joined after `sinceMs`. */
  orderedOn: PeerKey
  /** The ID of the client certificate that was issued for giving the command. It is not suspended. */
  keptCertificate?: string
}

/** The running or last rotation. */
export interface Rotation {
  format: 1
  /** Of the key set that it introduces. */
  number: number
  phase: RotationPhase
  /** As in the keyring, which follows these two values. */
  active: number
  acceptedFrom: number
  startedMs: number
  switchedMs?: number
  completedMs?: number
  /** Counted from the switch. */
  retireAfterMs: number
  /** The old keys are retired even while clients use them. */
  isForced?: boolean
  /** Replaces the recovery key. */
  recoveryPublicKey?: string
  exposure?: Exposure
}

/** The first recovery key of a cluster that was created without one. */
export interface AddedRecoveryKey {
  format: 1
  publicKey: string
  /** It applies to the key sets from this number on that have no recovery key. */
  firstSet: number
}

/** All key sets, readable only by the members that have an envelope. Binary values are base64. */
export interface SealedKeys {
  format: 1
  /** Of the newest set. */
  number: number
  /** Nonce, tag and ciphertext of the sets as JSON: AES-256-GCM, with a key that is derived from the newest set. */
  sets: string
  /** That key in a libsodium sealed box for each member's node key. */
  envelopes: Record<PeerKey, string>
}

/** A member's confirmation that its keyring file has reached a phase. */
export interface KeyProgress extends Pick<Rotation, 'format' | 'number' | 'phase'> {}

/** The member gets no link, vote or key until an administrator admits it. */
export interface Quarantine {
  format: 1
  reason: 'joined' | 'unreachable'
}
