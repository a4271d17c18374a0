import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto'

/**
 * The recovery key opens snapshots when no node is left. It is shown once, when the cluster is made, and kept by people; nodes
 * know only its public half, so that no node can lose it or give it away.
 */
export interface RecoveryKey {
  /** For people: `skein-recovery-1-`, 64 hex digits, 8 more that notice a slip. Secret. */
  text: string
  /** Hex, 32 bytes (X25519). */
  publicKey: string
}

const prefix = 'skein-recovery-1-'
/** First byte of what is sealed: X25519 with an ephemeral key, HKDF-SHA-256, AES-256-GCM. */
const format = 1
const keyBytes = 32
const tagBytes = 16
/** DER of PKCS #8 and of SubjectPublicKeyInfo before the 32 bytes of an X25519 key (RFC 8410). */
const privatePrefix = Buffer.from('302e020100300506032b656e04220420', 'hex')
const publicPrefix = Buffer.from('302a300506032b656e032100', 'hex')

export function createRecoveryKey(): RecoveryKey {
  const { privateKey, publicKey } = generateKeyPairSync('x25519')
  const secret = privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-keyBytes)
  return {
    text: `${prefix}${secret.toString('hex')}${checkDigits(secret)}`,
    publicKey: bytesOf(publicKey).toString('hex'),
  }
}

/** Finds keys among notes, in spite of line breaks, capitals, and the zero bytes of a UTF-16 file. They are not validated. */
export function recoveryKeysIn(text: string): string[] {
  const joined = text.replace(/[\s\0]/g, '').toLowerCase()
  return [...new Set(joined.match(/skein-recovery-1-[0-9a-f]{72}/g))]
}

/** Throws for a text that is no recovery key, or has a slip; never says what it was. */
export function parseRecoveryKey(text: string): RecoveryKey {
  const [joined = '', another] = recoveryKeysIn(text)
  if (another !== undefined) throw new Error('more than one recovery key was given: give one at a time')
  const [, hex = '', check] = /^skein-recovery-1-([0-9a-f]{64})([0-9a-f]{8})$/.exec(joined) ?? []
  const secret = Buffer.from(hex, 'hex')
  if (check === undefined || checkDigits(secret) !== check) {
    throw new Error(
      'the recovery key is invalid or incomplete: a recovery key begins with skein-recovery-1- and has 72 digits',
    )
  }
  return { text: joined, publicKey: bytesOf(createPublicKey(privateKeyOf(secret))).toString('hex') }
}

/** Encrypts content so that only the recovery key can decrypt it. */
export function encryptFor(publicKey: string, content: Uint8Array): Uint8Array {
  const receiver = Buffer.from(publicKey, 'hex')
  const ephemeral = generateKeyPairSync('x25519')
  const sender = bytesOf(ephemeral.publicKey)
  const shared = diffieHellman({ privateKey: ephemeral.privateKey, publicKey: publicKeyOf(receiver) })
  const { key, nonce } = derive(shared, sender, receiver)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  const sealed = Buffer.concat([cipher.update(content), cipher.final()])
  return Buffer.concat([Buffer.from([format]), sender, sealed, cipher.getAuthTag()])
}

/** Throws if the content was encrypted for another recovery key, was modified, or was written by a newer release. */
export function decryptWith(recoveryKey: RecoveryKey, sealed: Uint8Array): Uint8Array {
  if (sealed[0] !== format)
    throw new Error(`encrypted in format ${sealed[0]}, this build supports ${format}: use a newer skein`)
  const sender = sealed.subarray(1, 1 + keyBytes)
  try {
    const shared = sharedSecret(recoverySecret(recoveryKey), sender)
    const { key, nonce } = derive(shared, sender, Buffer.from(recoveryKey.publicKey, 'hex'))
    const decipher = createDecipheriv('aes-256-gcm', key, nonce)
    decipher.setAuthTag(sealed.subarray(-tagBytes))
    return Buffer.concat([decipher.update(sealed.subarray(1 + keyBytes, -tagBytes)), decipher.final()])
  } catch {
    throw new Error(
      'the recovery key cannot decrypt this data: the key belongs to another cluster, or to a time before or after a key rotation, or the data was modified',
    )
  }
}

export function recoverySecret({ text }: RecoveryKey): Uint8Array {
  return Buffer.from(text.slice(prefix.length, prefix.length + 2 * keyBytes), 'hex')
}

/** X25519 of two raw keys. */
export function sharedSecret(secret: Uint8Array, publicKey: Uint8Array): Uint8Array {
  return diffieHellman({ privateKey: privateKeyOf(secret), publicKey: publicKeyOf(publicKey) })
}

function derive(shared: Uint8Array, sender: Uint8Array, receiver: Uint8Array): { key: Uint8Array; nonce: Uint8Array } {
  const salt = Buffer.concat([sender, receiver])
  const bytes = new Uint8Array(hkdfSync('sha256', shared, salt, 'skein recovery', keyBytes + 12))
  return { key: bytes.subarray(0, keyBytes), nonce: bytes.subarray(keyBytes) }
}

function checkDigits(secret: Uint8Array): string {
  return createHash('sha256').update('skein recovery').update(secret).digest('hex').slice(0, 8)
}

function privateKeyOf(secret: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([privatePrefix, secret]), format: 'der', type: 'pkcs8' })
}

function publicKeyOf(bytes: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([publicPrefix, bytes]), format: 'der', type: 'spki' })
}

function bytesOf(publicKey: KeyObject): Buffer {
  return publicKey.export({ format: 'der', type: 'spki' }).subarray(-keyBytes)
}
