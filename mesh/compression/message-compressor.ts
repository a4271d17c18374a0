import { constants, deflateRawSync, inflateRawSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib'

/** The first byte of a packed message. Append only: the numbers are the wire format. */
const [stored, deflated, zstd] = [0, 1, 2]
/** Not compressed, because that gained nothing, but part of the dictionary: the next message may repeat it. */
const storedInHistory = 3
/** The dictionary is this much of the latest messages. It is part of the wire format. */
const historyBytes = 16 * 1024
/** Shorter messages gain less than the compression costs. */
const minBytes = 48
/** Larger messages use zstd, which is several times faster. They gain little from a dictionary. */
const maxDeflatedBytes = 32 * 1024
const zstdOptions = { params: { [constants.ZSTD_c_compressionLevel]: 1 } }

/** Whether `pack` neither uses nor changes the dictionary, so that its result is valid for every channel. */
export const packsAlone = (message: Uint8Array): boolean => message.byteLength > maxDeflatedBytes

/** Whether a message may hold a secret. Its compressed size could reveal the secret to somebody who controls other data. */
export type IsSecret = (message: Uint8Array) => boolean

/**
 * Compresses the messages of one direction of a reliable, ordered channel. Earlier messages are the dictionary, so a
 * message that repeats an earlier one shrinks to a few bytes. A zstd stream would do the same, but it needs megabytes
 * per peer, and Bun runs it on another thread.
 */
export class MessageCompressor {
  readonly #isSecret: IsSecret
  #history: Buffer | undefined

  constructor(isSecret: IsSecret = () => false) {
    this.#isSecret = isSecret
  }

  /** The result is at most one byte longer than the message, and must be delivered. Pass false where bandwidth is free. */
  pack(message: Uint8Array, compresses = true): Buffer {
    if (!compresses || message.byteLength < minBytes || this.#isSecret(message)) return marked(stored, message)
    const isLarge = packsAlone(message)
    const packed = isLarge
      ? zstdCompressSync(message, zstdOptions)
      : deflateRawSync(message, { dictionary: this.#history })
    if (!isLarge) this.#history = extended(this.#history, message)
    if (packed.byteLength > message.byteLength) return marked(isLarge ? stored : storedInHistory, message)
    return marked(isLarge ? zstd : deflated, packed)
  }
}

/** The receiving end of a `MessageCompressor`. */
export class MessageDecompressor {
  readonly #maxOutputLength: number
  #history: Buffer | undefined

  constructor(maxBytes: number) {
    this.#maxOutputLength = maxBytes
  }

  /** Throws if the message is damaged or expands beyond the limit. Later messages cannot be unpacked then. */
  unpack(packed: Uint8Array): Uint8Array {
    const [kind, body] = [packed[0], packed.subarray(1)]
    const maxOutputLength = this.#maxOutputLength
    if (kind === stored) return body
    if (kind === zstd) return zstdDecompressSync(body, { maxOutputLength })
    if (kind !== deflated && kind !== storedInHistory) throw new Error(`unknown compression method ${kind}`)
    const message = kind === deflated ? inflateRawSync(body, { dictionary: this.#history, maxOutputLength }) : body
    this.#history = extended(this.#history, message)
    return message
  }
}

function marked(kind: number, body: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(1 + body.byteLength)
  bytes[0] = kind
  bytes.set(body, 1)
  return bytes
}

function extended(history: Buffer | undefined, message: Uint8Array): Buffer {
  return Buffer.concat(history === undefined ? [message] : [history, message]).subarray(-historyBytes)
}
