/** What this server's disks add to the plan. */
import { existsSync, readdirSync, statfsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { bytesText } from '../../../data/volumes/index.ts'
import type { Note, SavedCluster } from '../model/item.ts'
import { nodeVolumeOf } from '../model/volume.ts'

/** The default of `--eviction-hard`. */
const evictionPercent = 5

/** Warns before the downtime begins. The directory need not exist yet. */
export function spaceNotes(directory: string, sizeBytes: number): Note[] {
  if (!existsSync(directory)) return spaceNotes(dirname(directory), sizeBytes)
  const { bavail, blocks, bsize } = statfsSync(directory)
  if (sizeBytes === 0 || bavail * bsize - sizeBytes > (blocks * bsize * evictionPercent) / 100) return []
  const text = `has ${bytesText(bavail * bsize)} free, and the copies need ${bytesText(sizeBytes)}. A node evicts pods when less than ${evictionPercent}% of its disk is free: free some space, or use --volume-dir`
  return [{ subject: directory, text }]
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch {
    // It is on another server, or the plan reports its volumes as unreadable.
    return []
  }
}

/** Directories of the local-path provisioner that the saved cluster does not know. */
export function unsavedVolumeNotes({ items }: SavedCluster): Note[] {
  const volumes = items.flatMap((item) => nodeVolumeOf(item) ?? [])
  const known = new Set(volumes.map(({ path }) => path))
  const parents = new Set(volumes.filter(({ isCopied }) => isCopied).map(({ path }) => dirname(path)))
  return [...parents]
    .flatMap((parent) =>
      namesIn(parent)
        .filter((name) => name.startsWith('pvc-') && name.includes('_'))
        .map((name) => join(parent, name)),
    )
    .filter((path) => !known.has(path))
    .map((subject) => ({
      subject,
      text: 'belongs to no saved PV, and is not copied: if its PVC is new, save the cluster again',
    }))
}
