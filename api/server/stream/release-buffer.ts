/** Smaller buffers are cheaper to leave to the garbage collector. */
const leastBytes = 32 * 1024

/**
 * Frees the buffer behind these bytes at once. The caller must be its only user, and the bytes are empty afterwards.
 * Left to the garbage collector, the chunks of a large response pile up to hundreds of megabytes and defeat the CPU
 * caches.
 */
export function releaseBuffer(bytes: Uint8Array): void {
  if (bytes.byteLength >= leastBytes) (bytes.buffer as ArrayBuffer).transfer(0)
}
