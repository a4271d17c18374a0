/** What `skein images list` shows, and which images `skein images remove` may remove. Pure. */

import { formatReference, parseReference } from '../oci/reference.ts'

export interface ListedImage {
  id: string
  tags: string[]
  /** Names with a digest. */
  digests: string[]
  /** Of its layers as they were pulled or imported. Shared layers count for each image. */
  sizeBytes: number
  /** `system`: the container runtime needs it. */
  source: 'imported' | 'pulled' | 'system'
  /** A container was made from it, or a pod of this node names it. */
  inUse: boolean
}

/** Says why an image is not removed, and what to do. */
export class ImageRemovalError extends Error {
  override readonly name = 'ImageRefusal'
}

export const shortId = (id: string): string => id.replace(/^sha256:/, '').slice(0, 12)

/**
 * Selects images to remove by tag, digest or at least 12 digits of the ID. Throws ImageRemovalError unless all can be
 * removed.
 * @param untagged also select all unused images without a tag
 */
export function selectImages(
  images: readonly ListedImage[],
  names: readonly string[],
  untagged = false,
): ListedImage[] {
  const fullNames = names.map(fullName)
  const named = names.map((name) => {
    const byId = imageWithId(images, name)
    const image = findImage(images, name)
    if (image === undefined) throw new ImageRemovalError(`${name}: this node has no such image; see skein images list`)
    if (image.source === 'system') throw new ImageRemovalError(`${name} is needed by the container runtime`)
    if (image.inUse) throw new ImageRemovalError(`${name} is in use: delete its pods on this node first`)
    // The runtime removes an image with all its tags.
    const others = byId ? [] : image.tags.filter((tag) => !fullNames.includes(tag))
    if (others.length === 0) return image
    throw new ImageRemovalError(
      `${name} is also tagged ${others.join(', ')}: to remove the image with all its tags, name them all or its ID ${shortId(image.id)}`,
    )
  })
  const leftOver = images.filter(({ tags, inUse, source }) => untagged && !tags.length && !inUse && source !== 'system')
  return [...new Set([...named, ...leftOver])]
}

function imageWithId(images: readonly ListedImage[], name: string): ListedImage | undefined {
  const digits = /^(?:sha256:)?([0-9a-f]{12,64})$/.exec(name)?.[1]
  return images.find(({ id }) => digits !== undefined && id.replace(/^sha256:/, '').startsWith(digits))
}

/** By ID, tag or digest. */
export function findImage(images: readonly ListedImage[], name: string): ListedImage | undefined {
  return imageWithId(images, name) ?? images.find(({ tags, digests }) => [...tags, ...digests].includes(fullName(name)))
}

/** The fully qualified image name, as the runtime lists it. An invalid name is returned unchanged. */
export function fullName(name: string): string {
  const reference = parseReference(name)
  return reference ? formatReference(reference.digest ? { ...reference, tag: undefined } : reference) : name
}
