import { copyOf } from './copy-of.ts'

/** Below this size a copy is cheaper than a view, see `copyOf`. */
const largeArrayBytes = 2048

/** The bytes after a short header. The result may share memory with `bytes`, so neither may be changed. */
export function afterHeader(bytes: Uint8Array, headerBytes: number): Uint8Array {
  if (bytes.byteLength < largeArrayBytes) return copyOf(bytes, headerBytes)
  return new Uint8Array(bytes.buffer, bytes.byteOffset + headerBytes, bytes.byteLength - headerBytes)
}
