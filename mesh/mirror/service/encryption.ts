/** The handshake's keys, and the encryption of frames. DESIGN.md describes the protocol. */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes, timingSafeEqual } from 'node:crypto'

/** What both ends of a connection must know. `key` is in hex. */
export interface Secret {
  volume: string
  key: string
}

const magic = Buffer.from('skein-mirror 1\r\n')
export const nonceBytes = 32
export const greetingBytes = magic.length + nonceBytes + 32
export const lengthBytes = 4
const headLengthBytes = 2
export const tagBytes = 16
/** AES-GCM stays far within its limits for one key. Each frame counts as at least 4 KiB. */
const defaultBytesPerKey = 2 ** 36

const proofOf = ({ volume, key }: Secret, start: Uint8Array): Buffer =>
  createHmac('sha256', Buffer.from(key, 'hex')).update(start).update(volume).digest()

/** The primary's first bytes. They select the volume, without showing its name. */
export function createGreeting(secret: Secret): Buffer {
  const start = Buffer.concat([magic, randomBytes(nonceBytes)])
  return Buffer.concat([start, proofOf(secret, start)])
}

/** A greeting can be a replay. Only a frame proves that the sender has the key. */
export const isGreetingFor = (secret: Secret, greeting: Buffer): boolean =>
  greeting.subarray(0, magic.length).equals(magic) &&
  timingSafeEqual(proofOf(secret, greeting.subarray(0, -32)), greeting.subarray(-32))

const derive = (key: Uint8Array, salt: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', key, salt, purpose, 32))

/** The frames that one side sends on one connection. Their number is the nonce, so none can be repeated or left out. */
export class FrameCipher {
  readonly #nonce = Buffer.alloc(12)
  readonly #bytesPerKey: number
  #key: Buffer
  #frames = 0
  #usedBytes = 0

  /** `handshake` is the greeting, followed by the standby's nonce. */
  constructor(secret: Secret, handshake: Uint8Array, sender: 'primary' | 'standby', bytesPerKey = defaultBytesPerKey) {
    this.#key = derive(Buffer.from(secret.key, 'hex'), handshake, `frames of the ${sender}`)
    this.#bytesPerKey = bytesPerKey
  }

  /** Returns the pieces of a frame: the length of the rest, the length of the head, both ciphertexts, and the tag. */
  encrypt(head: Uint8Array, body?: Uint8Array): Buffer[] {
    const length = headLengthBytes + head.length + (body?.length ?? 0) + tagBytes
    this.#advance(length)
    const lengths = Buffer.allocUnsafe(lengthBytes + headLengthBytes)
    lengths.writeUInt32LE(length)
    lengths.writeUInt16LE(head.length, lengthBytes)
    const cipher = createCipheriv('aes-256-gcm', this.#key, this.#nonce).setAAD(lengths.subarray(lengthBytes))
    const pieces = [lengths, cipher.update(head)]
    if (body?.length) pieces.push(cipher.update(body))
    cipher.final()
    pieces.push(cipher.getAuthTag())
    return pieces
  }

  /**
   * Takes a frame without its first length, which the tag covers too. Returns undefined if it is not authentic. The body
   * gets memory of its own, which is aligned for direct I/O if it is large.
   */
  decrypt(frame: Buffer): { head: Buffer; body: Buffer } | undefined {
    this.#advance(frame.length)
    const bodyStart = headLengthBytes + frame.readUInt16LE()
    if (bodyStart + tagBytes > frame.length) return undefined
    const cipher = createDecipheriv('aes-256-gcm', this.#key, this.#nonce, { authTagLength: tagBytes })
    cipher.setAAD(frame.subarray(0, headLengthBytes)).setAuthTag(frame.subarray(-tagBytes))
    const head = cipher.update(frame.subarray(headLengthBytes, bodyStart))
    const body = cipher.update(frame.subarray(bodyStart, -tagBytes))
    try {
      cipher.final()
      return { head, body }
    } catch {
      return undefined
    }
  }

  #advance(frameBytes: number): void {
    if (this.#usedBytes >= this.#bytesPerKey) {
      this.#key = derive(this.#key, new Uint8Array(), 'next key')
      this.#usedBytes = 0
    }
    this.#usedBytes += Math.max(frameBytes, 4096)
    this.#nonce.writeUIntLE(this.#frames++, 0, 6)
  }
}
