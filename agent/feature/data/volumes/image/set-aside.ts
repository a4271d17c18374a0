/** A mirror's diverged version is a whole image that was set aside, because a resync overwrites every snapshot. */
import { basename } from 'node:path'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import type { Image, ImageStore } from './image.ts'
import { imageFileIn } from './image-file.ts'

export interface SetAsideVersion {
  volume: string
  snapshot: string
  keptAtMs: number
}

export const versionIn = ({ record }: Image): SetAsideVersion | undefined =>
  record.notes?.setAside as SetAsideVersion | undefined

/** The orphan that holds this diverged version of a volume, if it is not in the volume's own image. */
export function setAsideImage(images: ImageStore, volume: string, snapshot: string): Image | undefined {
  return images.list().find((image) => versionIn(image)?.volume === volume && versionIn(image)?.snapshot === snapshot)
}

/** Whether the image is a former mirror that was set aside and has not been opened yet. */
export const isUnopened = (image: Image): boolean =>
  image.record.volume === basename(image.directory) && image.record.notes?.mirror !== undefined

/**
 * Turns a closed former mirror into a plain image. A btrfs gets a new UUID, without which it could not be mounted beside its volume.
 * The caller then removes the mirror's note, so that a crash repeats this.
 */
export async function makePlain(images: ImageStore, image: Image, snapshot?: string): Promise<void> {
  await image.note({ isLayered: false, isFormatted: true })
  try {
    // Mounting replays the filesystem's log, which must be empty before the UUID changes.
    await image.mount()
    if (snapshot) await image.snapshot(snapshot)
  } finally {
    await image.close()
  }
  if (image.record.filesystem) return
  await runDiskProgram([...(await images.host.programs()).btrfstune, '-m', imageFileIn(image.directory)])
}

/** Gives such an image a snapshot that can be cloned. */
export async function openSetAside(images: ImageStore, image: Image): Promise<SetAsideVersion> {
  const name = image.record.volume
  const dot = name.lastIndexOf('.')
  const version = {
    volume: name.slice(0, dot),
    snapshot: `diverged-image-${name.slice(dot + 1)}`,
    keptAtMs: Date.now(),
  }
  await makePlain(images, image, version.snapshot)
  await image.note({ notes: { mirror: undefined, setAside: version } })
  return version
}
