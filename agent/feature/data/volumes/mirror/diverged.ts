/** Split brain: the version of the node that is not the primary is kept until an administrator purges it. */
import type { HeldVolume } from '../holder/plugin.ts'
import type { HolderReport } from '../holder/report.ts'
import type { ImageStore } from '../image/image.ts'
import { isUnopened, openSetAside, versionIn } from '../image/set-aside.ts'

/** The holder then creates an empty image for the resync. */
export function keepDiverged(images: ImageStore, held: HeldVolume): Promise<void> {
  return held.exclusively(async () => {
    if (held.role !== 'mirror') return
    await held.giveUp('setAside')
    await openDiverged(images, held)
  })
}

/** Also finishes what a crash interrupted. Two filesystems with one UUID must never be mounted together. */
export async function openDiverged(images: ImageStore, held: HeldVolume): Promise<void> {
  const own = images.get(held.name)
  if (own?.record.isLayered && own.isMounted) return
  for (const image of images.list().filter((one) => isUnopened(one) && one.record.volume.startsWith(`${held.name}.`))) {
    try {
      const { snapshot } = await openSetAside(images, image)
      held.event(
        'Warning',
        'VolumeDiverged',
        `A former mirror has writes that the primary may lack. They are kept as ${snapshot}.`,
      )
    } catch (error) {
      held.log.error('a diverged image is kept, but cannot be opened', { path: image.directory, error: String(error) })
    }
  }
}

export function divergedVersions(images: ImageStore, volume: string): NonNullable<HolderReport['diverged']> {
  const versions = images.list().flatMap((image) => versionIn(image) ?? [])
  return versions.filter((one) => one.volume === volume).map(({ snapshot, keptAtMs }) => ({ snapshot, keptAtMs }))
}
