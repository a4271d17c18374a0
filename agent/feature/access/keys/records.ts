/** Reads and writes the rotation's records in the replicated state. */
import type { KeyProgress, Quarantine, Rotation, SealedKeys } from '../../../../mesh/identity/keys/rotation-record.ts'
import { encodeRecord, expiredTokenRetentionMs, stateKeys } from '../../../../mesh/identity/member.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { Change } from '../../../../mesh/store/store.ts'

export const rotationOf = (membership: Membership): Rotation | undefined => membership.read(stateKeys.rotation)
export const sealedKeysOf = (membership: Membership): SealedKeys | undefined => membership.read(stateKeys.sealedKeys)

export function hasConfirmed(membership: Membership, key: PeerKey, { number, phase }: Rotation): boolean {
  const progress = membership.read<KeyProgress>(stateKeys.keyProgressOf(key))
  return progress?.number === number && progress.phase === phase
}

export function quarantine(key: PeerKey, reason: Quarantine['reason']): Change {
  return { key: stateKeys.quarantineOf(key), value: encodeRecord({ format: 1, reason }) }
}

export function revokeJoinTokens(membership: Membership): Change[] {
  return membership.tokens
    .filter(({ isRevoked }) => !isRevoked)
    .map((token) => ({
      key: stateKeys.token(token.key),
      value: encodeRecord({ ...token, isRevoked: true }),
      ttlMs: expiredTokenRetentionMs,
    }))
}

/** Replaces the rotation record, together with other changes. Returns false if the record is no longer `before`. */
export function writeRotation(
  membership: Membership,
  before: Rotation | undefined,
  next: Rotation,
  others: () => Change[] = () => [],
): Promise<boolean> {
  return membership.change(`key rotation ${next.number}: ${next.phase}`, () => {
    if (!Bun.deepEquals(rotationOf(membership), before)) return { value: false }
    const changes = [{ key: stateKeys.rotation, value: encodeRecord(next) }, ...others()]
    const preconditions = changes.map(({ key }) => ({ key, revision: membership.revisionOf(key) }))
    return { changes, preconditions, value: true }
  })
}
