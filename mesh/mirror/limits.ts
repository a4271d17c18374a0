export interface Limits {
  /** New changes wait while this much is not yet durable on both disks. A sync starts unasked at half of it. */
  windowBytes: number
  /** A change of at most this length has twice the window, so that a commit passes a bulk writer that waits. */
  smallChangeBytes: number
  /** A resync compares this much at a time, and writes wait meanwhile. A multiple of the block size. */
  chunkBytes: number
  /** A resync asks for the hashes of this many chunks in advance. */
  aheadChunks: number
  /** How many regions are marked in front of a sequential writer. */
  aheadRegions: number
}

export const defaultLimits: Limits = {
  windowBytes: 8 << 20,
  smallChangeBytes: 64 << 10,
  chunkBytes: 1 << 20,
  aheadChunks: 16,
  aheadRegions: 8,
}
