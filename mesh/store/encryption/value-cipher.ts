/**
 * An encrypted value is the byte 0xf5, a little-endian u32 key number, a random 12-byte nonce, the AES-256-GCM ciphertext and its
 * 16-byte tag. No UTF-8 text contains 0xf5, so encrypted and unencrypted values can be stored side by side.
 */
import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject, randomFillSync } from 'node:crypto'

const format = 0xf5
const nonceAt = 5
const headerBytes = nonceAt + 12
const tagBytes = 16
const overheadBytes = headerBytes + tagBytes

/** Keys are numbered from 1. The key of a number never changes. */
export interface EncryptionKeys {
  activeNumber(): number
  /** 32 bytes, or undefined if this node has not received the key. */
  find(number: number): Uint8Array | undefined
  /** Calls after each change, until the returned function is called. */
  onChange(changed: () => void): () => void
}

export class MissingKeyError extends Error {
  override readonly name = 'MissingKeyError'
  constructor(name: string, number: number) {
    super(`${name} is encrypted with key ${number}, which this node has not received: see "skein keys status"`)
  }
}

/** The number of the key that encrypted a value, or 0 if it is not encrypted. */
export function keyNumberOf(value: Uint8Array): number {
  if (value[0] !== format || value.length < overheadBytes) return 0
  return (value[1]! | (value[2]! << 8) | (value[3]! << 16) | (value[4]! << 24)) >>> 0
}

/** Size limits apply to this length, so that every stored value can be encrypted. */
export function plaintextLength(value: Uint8Array): number {
  return keyNumberOf(value) === 0 ? value.length : value.length - overheadBytes
}

/** A value's `name` is authenticated with it, so a ciphertext cannot be moved to another store key. */
export class ValueCipher {
  readonly #imported = new Map<number, KeyObject>()

  constructor(readonly keys: EncryptionKeys) {}

  encrypt(name: string, plaintext: Uint8Array): Uint8Array {
    const number = this.keys.activeNumber()
    const header = Buffer.alloc(nonceAt, format)
    header.writeUInt32LE(number, 1)
    const nonce = randomFillSync(new Uint8Array(headerBytes - nonceAt))
    const cipher = createCipheriv('aes-256-gcm', this.#key(name, number), nonce).setAAD(Buffer.from(name))
    return Buffer.concat([header, nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])
  }

  /** Returns an unencrypted value as it is. Throws `MissingKeyError`, or an Error if the value was modified. */
  decrypt(name: string, value: Uint8Array): Uint8Array {
    const number = keyNumberOf(value)
    if (number === 0) return value
    // A view would give the stored value a permanent ArrayBuffer: see "Pauses and memory" in ../DESIGN.md.
    const part = (from: number, to?: number): Uint8Array => Uint8Array.prototype.slice.call(value, from, to)
    const decipher = createDecipheriv('aes-256-gcm', this.#key(name, number), part(nonceAt, headerBytes))
    decipher.setAAD(Buffer.from(name)).setAuthTag(part(-tagBytes))
    const plaintext = decipher.update(part(headerBytes, -tagBytes))
    try {
      decipher.final()
    } catch {
      throw new Error(
        `${name} cannot be decrypted, because it is damaged or the keyring is not this cluster's: join this node again, or restore a backup`,
      )
    }
    return new Uint8Array(plaintext)
  }

  hasKeyFor(value: Uint8Array): boolean {
    const number = keyNumberOf(value)
    return number === 0 || this.#imported.has(number) || this.keys.find(number) !== undefined
  }

  #key(name: string, number: number): KeyObject {
    if (!this.#imported.has(number)) {
      const bytes = this.keys.find(number)
      if (bytes === undefined) throw new MissingKeyError(name, number)
      this.#imported.set(number, createSecretKey(bytes))
    }
    return this.#imported.get(number)!
  }
}
