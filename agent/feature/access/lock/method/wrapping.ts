import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import { keyPair } from 'hypercore-crypto'
import { decryptWith, encryptFor, type RecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import type { Header } from '../state/header.ts'

const [nonceBytes, tagBytes] = [12, 16]

export type BootKeys = ReturnType<typeof keyPair>

export const bootKeysOf = ({ bootSeed }: Pick<Header, 'bootSeed'>): BootKeys => keyPair(Buffer.from(bootSeed, 'hex'))

/** HKDF-SHA-256. */
export const derive = (secret: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', secret, '', `skein lock ${purpose}`, 32))

/** AES-256-GCM: nonce, ciphertext and tag in base64. */
export function wrap(secret: Uint8Array, diskKey: Buffer): string {
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('aes-256-gcm', derive(secret, 'slot'), nonce)
  return Buffer.concat([nonce, cipher.update(diskKey), cipher.final(), cipher.getAuthTag()]).toString('base64')
}

/** Undefined if the secret is wrong. */
export function unwrap(secret: Uint8Array, wrapped: string): Buffer | undefined {
  const bytes = Buffer.from(wrapped, 'base64')
  try {
    const decipher = createDecipheriv('aes-256-gcm', derive(secret, 'slot'), bytes.subarray(0, nonceBytes))
    decipher.setAuthTag(bytes.subarray(-tagBytes))
    return Buffer.concat([decipher.update(bytes.subarray(nonceBytes, -tagBytes)), decipher.final()])
  } catch {
    return undefined
  }
}

export const previousKeysOf = ({ previousKeys = [] }: Header, diskKey: Buffer): Buffer[] =>
  previousKeys.flatMap((wrapped) => unwrap(diskKey, wrapped) ?? [])

export function recoverySlot(publicKey: string, keyNumber: number, diskKey: Buffer): Header['recovery'] {
  return { publicKey, keyNumber, wrapped: Buffer.from(encryptFor(publicKey, diskKey)).toString('base64') }
}

export function openRecoverySlot({ publicKey, wrapped }: Header['recovery'], recoveryKey: RecoveryKey): Buffer {
  if (publicKey !== recoveryKey.publicKey) {
    throw new Error(
      'this recovery key does not unlock this node: use the key that its cluster had when the node was last connected',
    )
  }
  return Buffer.from(decryptWith(recoveryKey, Buffer.from(wrapped, 'base64')))
}
