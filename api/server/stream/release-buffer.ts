/** Of smaller ones the collector takes care for less. */
const leastBytes = 32 * 1024

/**
 * Frees the memory behind bytes that were passed on, and that nobody else has a part of; they are empty afterwards. Left to the
 * collector, the pieces of a long answer pile up to hundreds of megabytes, and each is written into memory that no cache has.
 */
export function releaseBuffer(bytes: Uint8Array): void {
  if (bytes.byteLength >= leastBytes) (bytes.buffer as ArrayBuffer).transfer(0)
}
