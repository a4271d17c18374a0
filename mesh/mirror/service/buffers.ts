/** Large buffers are reused or freed at once. The garbage collector would let tens of megabytes pile up under a bulk writer. */
import { ptr } from 'bun:ffi'

export const pageBytes = 4096
const largeBytes = 16 << 10
const maxSpareBuffers = 4

/** The bytes must be the only user of their `ArrayBuffer`, unless they are few. */
export function free(bytes: Uint8Array): void {
  if (bytes.length >= largeBytes) (bytes.buffer as ArrayBuffer).transfer(0)
}

/** Buffers of one size, which all volumes share. */
export class BufferPool {
  readonly #sizeBytes: number
  readonly #spare: ArrayBuffer[] = []

  constructor(maxBytes: number) {
    this.#sizeBytes = maxBytes + pageBytes
  }

  /** The byte at `alignedAt` starts a page, as direct I/O requires. A buffer that is too long for the pool is not aligned. */
  take(length: number, alignedAt = 0): Buffer {
    if (length + pageBytes > this.#sizeBytes) return Buffer.allocUnsafeSlow(length)
    const memory = this.#spare.pop() ?? (Buffer.allocUnsafeSlow(this.#sizeBytes).buffer as ArrayBuffer)
    return Buffer.from(memory, pageBytes - 1 - ((ptr(memory) + alignedAt - 1) % pageBytes), length)
  }

  /** Also takes other buffers, like `free`. */
  release(bytes: Uint8Array): void {
    if (bytes.length < largeBytes) return
    const isKept = bytes.buffer.byteLength === this.#sizeBytes && this.#spare.length < maxSpareBuffers
    if (isKept) this.#spare.push(bytes.buffer as ArrayBuffer)
    else free(bytes)
  }
}

export const maxTransferBytes: number = 1 << 20
/** For a FUSE request, its reply, or a frame. */
export const transferBuffers: BufferPool = new BufferPool(maxTransferBytes + pageBytes)
