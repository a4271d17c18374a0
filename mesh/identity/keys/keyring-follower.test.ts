import { afterEach, expect, jest, test } from 'bun:test'
import { keyPair } from 'hypercore-crypto'
import { silentLogger as log } from '../../logger/logger.ts'
import { clusterKeyPair } from '../cluster-key.ts'
import { createKeyring, type Keyring, parseKeyring } from '../keyring.ts'
import { stateKeys } from '../member.ts'
import { rotated } from '../test/rotated-keyring.ts'
import { acceptedKeySets, activeKeyNumber, keySets, pinnedKeySet, secretEncryptionKey } from './key-sets.ts'
import { KeyringFollower, tokenReloadMs } from './keyring-follower.ts'
import { LiveKeyring } from './live-keyring.ts'
import type { Rotation, SealedKeys } from './rotation-record.ts'
import { sealKeys, unsealKeys } from './sealed-keys.ts'

const nodeKey = { seed: '11'.repeat(32) }
const keyOf = (seed: string) => keyPair(Buffer.from(seed, 'hex')).publicKey.toString('hex')
const first = await createKeyring('home', Date.now())
const second = await rotated(first, { exposure: { sinceMs: 0, stolen: [], orderedOn: '' } })
const third = await rotated(second)
const sealed = (keyring: Keyring) => sealKeys(keySets(keyring), [keyOf(nodeKey.seed)])
afterEach(() => jest.useRealTimers())

function node() {
  const liveKeyring = new LiveKeyring(first)
  const follower = new KeyringFollower({ liveKeyring, nodeKey, clock: { nowMs: () => 1e9 }, log })
  const state = () =>
    `${activeKeyNumber(liveKeyring.current)} of ${acceptedKeySets(liveKeyring.current).map((set) => set.number)}`
  const apply = (keys: SealedKeys, rotation: Partial<Rotation>, others = {}) => {
    const record = { format: 1, switchedMs: 1e9, ...rotation }
    const records: Record<string, unknown> = { [stateKeys.rotation]: record, [stateKeys.sealedKeys]: keys, ...others }
    follower.changed((key) => (records[key] ? { value: Buffer.from(JSON.stringify(records[key])) } : undefined))
    return state()
  }
  return { liveKeyring, apply, state }
}

test('the keyring follows the phases, and a replayed entry does not take it back', () => {
  const { apply, liveKeyring } = node()
  const lockedOut = jest.fn()
  liveKeyring.onLockout(lockedOut)
  expect(apply(sealed(second), { active: 1, acceptedFrom: 1 })).toBe('1 of 1,2')
  expect(apply(sealed(second), { active: 2, acceptedFrom: 1 })).toBe('2 of 1,2')
  expect(lockedOut).toHaveBeenCalledTimes(0)
  expect(apply(sealed(second), { active: 2, acceptedFrom: 2 })).toBe('2 of 2')
  expect(apply(sealed(third), { active: 3, acceptedFrom: 3 })).toBe('3 of 3')
  expect(apply(sealed(second), { active: 1, acceptedFrom: 1 })).toBe('3 of 3')
  expect(lockedOut).toHaveBeenCalledTimes(1)
  expect(parseKeyring('file', JSON.stringify(liveKeyring.current))).toEqual(third)
})

test('a node that was away accepts old keys for a while, but not exposed keys', () => {
  jest.useFakeTimers()
  const { apply, state } = node()
  expect(apply(sealed(third), { active: 3, acceptedFrom: 3, switchedMs: 0 })).toBe('3 of 2,3')
  jest.advanceTimersByTime(tokenReloadMs)
  expect(state()).toBe('3 of 3')
})

test('an added recovery key applies from its set on, also to sets that were sealed without it', () => {
  const { apply, liveKeyring } = node()
  const added = { [stateKeys.addedRecoveryKey]: { format: 1, publicKey: 'added', firstSet: 2 } }
  apply(sealed(second), { active: 2, acceptedFrom: 2 }, added)
  expect(liveKeyring.current.recoveryPublicKey).toBe('added')
  expect(apply(sealed(third), { active: 3, acceptedFrom: 3 }, added)).toBe('3 of 3')
  expect(keySets(liveKeyring.current).map((set) => set.recoveryPublicKey)).toEqual([undefined, 'added', 'added'])
})

test("without an envelope a node gets nothing, also from another node's envelope", () => {
  const forOther = sealKeys(keySets(second), [keyOf('22'.repeat(32))])
  const copied = { ...forOther, envelopes: { [keyOf(nodeKey.seed)]: Object.values(forOther.envelopes)[0]! } }
  expect(() => unsealKeys(copied, nodeKey)).toThrow('does not open')
  const { apply, liveKeyring } = node()
  for (const keys of [forOther, copied]) apply(keys, { active: 2, acceptedFrom: 2 })
  expect(liveKeyring.current).toBe(first)
})

test("the cluster's name and old Secret keys stay, and pinned keys change only after an exposure", () => {
  expect(clusterKeyPair(third).publicKey).toEqual(clusterKeyPair(first).publicKey)
  expect(secretEncryptionKey(third, 1)).toEqual(secretEncryptionKey(first, 1)!)
  expect(secretEncryptionKey(third, 3)).not.toEqual(secretEncryptionKey(third, 2)!)
  expect([first, second, third].map((keyring) => pinnedKeySet(keyring).number)).toEqual([1, 2, 2])
})
