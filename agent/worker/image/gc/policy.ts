/** Which images to remove when the disk fills. Pure. Upstream: image_gc_manager.go and its defaults. */
import { defaultLimits, type NodeLimits } from '../../node/flags.ts'

/** A younger image may be about to be used. */
const minAgeMs = 2 * 60_000

export interface KnownImage {
  id: string
  sizeBytes: number
  repositories: readonly string[]
  /** Never removed: the runtime needs it (pause), or it could not be pulled again. */
  pinned: boolean
  /** It was imported, and its tag has moved to another image. The minimum age does not apply. */
  isSuperseded?: boolean
  firstSeenMs: number
  /** When a container last used it; 0 when none has. */
  lastUsedMs: number
}

export interface Disk {
  capacityBytes: number
  availableBytes: number
}

/**
 * Image IDs in removal order: superseded images, then the least recently used until disk usage is `lowPercent`. With `isShort`,
 * all removable images.
 */
export function imagesToRemove(
  images: readonly KnownImage[],
  inUse: ReadonlySet<string>,
  disk: Disk,
  nowMs: number,
  isShort = false,
  { highPercent, lowPercent }: NodeLimits = defaultLimits,
): string[] {
  const usedPercent = 100 - (100 * disk.availableBytes) / disk.capacityBytes
  if (usedPercent < highPercent && !isShort) return []
  const excessBytes = isShort
    ? Number.POSITIVE_INFINITY
    : disk.capacityBytes * (1 - lowPercent / 100) - disk.availableBytes
  return imagesToFree(images, inUse, nowMs, excessBytes).map(({ id }) => id)
}

/** The removable images that add up to this size, in removal order. */
export function imagesToFree(
  images: readonly KnownImage[],
  inUse: ReadonlySet<string>,
  nowMs: number,
  bytes: number,
): KnownImage[] {
  const removable = images
    .filter(({ id, pinned }) => !pinned && !inUse.has(id))
    .filter(({ isSuperseded, firstSeenMs }) => isSuperseded || nowMs - firstSeenMs >= minAgeMs)
    .sort(
      (a, b) =>
        Number(!a.isSuperseded) - Number(!b.isSuperseded) ||
        a.lastUsedMs - b.lastUsedMs ||
        a.firstSeenMs - b.firstSeenMs,
    )
  const removed: KnownImage[] = []
  let excessBytes = bytes
  for (const image of removable) {
    if (excessBytes <= 0) break
    removed.push(image)
    excessBytes -= image.sizeBytes
  }
  return removed
}

/** IDs of the images that an offline rollback needs: the previously used image of each repository. */
export function rollbackImages(
  images: readonly KnownImage[],
  inUse: ReadonlySet<string>,
  repositories: readonly string[],
): Set<string> {
  const former = images
    .filter(({ id, lastUsedMs }) => lastUsedMs > 0 && !inUse.has(id))
    .sort((a, b) => b.lastUsedMs - a.lastUsedMs)
  return new Set(repositories.flatMap((name) => former.find((image) => image.repositories.includes(name))?.id ?? []))
}
