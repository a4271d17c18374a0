const hashBytes = 32
const digest = new Uint8Array(hashBytes)

/** libsodium needs 40 % less time per byte, which outweighs the cost of calling it from this size on. */
const isLarge = (part: Uint8Array): boolean => part.byteLength >= 8192

type HashBatch = (output: Uint8Array, parts: readonly Uint8Array[], key?: Uint8Array) => void

/**
 * libsodium's `crypto_generichash_batch` (BLAKE2b) by Bun's own hash of the same name. A native addon that is given a typed array
 * makes JavaScriptCore (Bun 1.5.0) keep an ArrayBuffer for it from then on: some fifty for each block that Hypercore appends by
 * itself, every one to be looked at and let go in the longest pause of the collector. Bun is also faster, except for large inputs.
 */
export function hashBatch(native: HashBatch): HashBatch {
  let hasher = new Bun.CryptoHasher('blake2b256')
  return (output, parts, key) => {
    if (key !== undefined || output.byteLength !== hashBytes) return native(output, parts, key)
    if (parts.some(isLarge)) return native(output, parts)
    try {
      for (const part of parts) hasher.update(part)
      hasher.digest(digest)
    } catch (error) {
      hasher = new Bun.CryptoHasher('blake2b256')
      throw error
    }
    output.set(digest)
  }
}
