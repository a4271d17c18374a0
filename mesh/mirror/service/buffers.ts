/** Large buffers are freed at once. The garbage collector would let tens of megabytes pile up under a bulk writer. */

const largeBytes = 16 << 10

/** The bytes must be the only user of their `ArrayBuffer`, unless they are few. */
export function free(bytes: Uint8Array): void {
  if (bytes.length >= largeBytes) (bytes.buffer as ArrayBuffer).transfer(0)
}
