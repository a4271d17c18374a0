import { crossSign } from '../certificate.ts'
import { createKeys, type Keyring, type KeySet } from '../keyring.ts'
import { activeKeyNumber, keySets, pinnedKeySet, usedKeySets } from './key-sets.ts'
import type { AddedRecoveryKey, Rotation } from './rotation-record.ts'

/** The keyring's sets and a new one. The set of an abandoned rotation is left out, because nothing has used it. */
export async function extendKeySets(
  keyring: Keyring,
  { number, recoveryPublicKey, exposure }: Pick<Rotation, 'number' | 'recoveryPublicKey' | 'exposure'>,
  nowMs: number,
): Promise<KeySet[]> {
  const keys = await createKeys(`skein ${keyring.clusterName} ${number}`, nowMs)
  const set: KeySet = {
    ...keys,
    number,
    recoveryPublicKey: recoveryPublicKey ?? keyring.recoveryPublicKey,
    crossCertificatePem: await crossSign(keyring.authority, keys.authority),
    followsExposure: exposure !== undefined,
  }
  return [...usedKeySets(keyring), set]
}

/**
 * Brings a keyring as far towards the wanted numbers as its sets allow, and returns the same object if nothing changes.
 * It never goes back, because a node replays old entries of the log after a join or a crash.
 */
export function advanceKeyring(
  keyring: Keyring,
  wanted: Pick<Rotation, 'active' | 'acceptedFrom'>,
  newSets?: KeySet[],
): Keyring {
  const sets = newSets ?? [...keySets(keyring)]
  const before = { active: activeKeyNumber(keyring), acceptedFrom: keyring.rotation?.acceptedFrom ?? 1 }
  const numbered = (number: number) => sets.find((set) => set.number === number)
  const activeSet = numbered(Math.max(before.active, wanted.active)) ?? numbered(before.active)!
  const { number: active, clusterSeed, authority, serviceAccountKeys, recoveryPublicKey } = activeSet
  const acceptedFrom = Math.min(active, Math.max(before.acceptedFrom, wanted.acceptedFrom))
  if (newSets === undefined && active === before.active && acceptedFrom === before.acceptedFrom) return keyring
  const keys = { clusterSeed, authority, serviceAccountKeys, recoveryPublicKey }
  return { ...keyring, ...keys, format: 2, rotation: { sets, active, acceptedFrom } }
}

/** Returns the same object if no set lacks the key. */
export function withAddedRecoveryKey(keyring: Keyring, { publicKey, firstSet }: AddedRecoveryKey): Keyring {
  const lacksKey = (set: KeySet): boolean => set.number >= firstSet && set.recoveryPublicKey === undefined
  if (!keySets(keyring).some(lacksKey)) return keyring
  const sets = keySets(keyring).map(
    (set): KeySet => (lacksKey(set) ? { ...set, recoveryPublicKey: publicKey, isRecoveryKeyAdded: true } : set),
  )
  return advanceKeyring(keyring, { active: 1, acceptedFrom: 1 }, sets)
}

/** Retires the exposed sets that are no longer active. */
export function retireExposedKeys(keyring: Keyring): Keyring {
  return advanceKeyring(keyring, { active: activeKeyNumber(keyring), acceptedFrom: pinnedKeySet(keyring).number })
}
