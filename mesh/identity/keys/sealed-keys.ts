import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { keyPair } from 'hypercore-crypto'
import sodium from 'sodium-universal'
import type { PeerKey } from '../../link/links.ts'
import type { KeySet } from '../keyring.ts'
import type { NodeKey } from '../node-key.ts'
import { deriveKey } from './key-sets.ts'
import type { SealedKeys } from './rotation-record.ts'

const [keyBytes, nonceBytes, tagBytes] = [32, 12, 16]

/** Encrypts the key sets for these members. */
export function sealKeys(sets: readonly KeySet[], members: readonly PeerKey[]): SealedKeys {
  const newest = sets.at(-1)!
  const key = deriveKey(newest, 'skein sealed key sets')
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  const ciphertext = Buffer.concat([cipher.update(JSON.stringify(sets)), cipher.final()])
  const envelopeFor = (member: PeerKey) => {
    const envelope = Buffer.alloc(keyBytes + sodium.crypto_box_SEALBYTES)
    sodium.crypto_box_seal(envelope, key, boxPublicKey(Buffer.from(member, 'hex')))
    return envelope.toString('base64')
  }
  return {
    format: 1,
    number: newest.number,
    sets: Buffer.concat([nonce, cipher.getAuthTag(), ciphertext]).toString('base64'),
    envelopes: Object.fromEntries(members.map((member) => [member, envelopeFor(member)])),
  }
}

/** Undefined if there is no envelope for this node. Throws if the record is damaged. */
export function unsealKeys({ sets, envelopes }: SealedKeys, { seed }: Pick<NodeKey, 'seed'>): KeySet[] | undefined {
  const { publicKey, secretKey } = keyPair(Buffer.from(seed, 'hex'))
  const envelope = envelopes[publicKey.toString('hex')]
  if (envelope === undefined) return undefined
  const [key, boxSecretKey] = [Buffer.alloc(keyBytes), Buffer.alloc(keyBytes)]
  sodium.crypto_sign_ed25519_sk_to_curve25519(boxSecretKey, secretKey)
  if (!sodium.crypto_box_seal_open(key, Buffer.from(envelope, 'base64'), boxPublicKey(publicKey), boxSecretKey))
    throw new Error("this node's key does not open its envelope")
  const bytes = Buffer.from(sets, 'base64')
  const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, nonceBytes), { authTagLength: tagBytes })
  decipher.setAuthTag(bytes.subarray(nonceBytes, nonceBytes + tagBytes))
  const text = Buffer.concat([decipher.update(bytes.subarray(nonceBytes + tagBytes)), decipher.final()])
  return JSON.parse(text.toString())
}

/** The X25519 form of a node's public key. */
export function boxPublicKey(signingPublicKey: Buffer): Buffer {
  const converted = Buffer.alloc(keyBytes)
  sodium.crypto_sign_ed25519_pk_to_curve25519(converted, signingPublicKey)
  return converted
}
