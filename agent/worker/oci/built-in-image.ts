import type { EmbeddedLayer } from '../../payload/embedded.ts'
import { writeTar } from '../../payload/tar.ts'
import { addManifest } from './archive.ts'
import { type Blob, type ServedImage, sizeOfBlob } from './registry.ts'

export interface PackedLayer {
  blob: Blob
  digest: string
  /** The digest without compression. */
  diffId: string
}

/** A layer that is read from the executable while it is pulled. */
export function embeddedLayer({ locate, sha256, tarSha256 }: EmbeddedLayer): PackedLayer {
  const { path: file, offsetBytes: offset, sizeBytes } = locate()
  const blob = { mediaType: 'application/vnd.oci.image.layer.v1.tar+zstd', file, offset, sizeBytes }
  return { blob, digest: `sha256:${sha256}`, diffId: `sha256:${tarSha256}` }
}

/** An image for this machine, with `files` on top of the `base` layers. The same input gives the same digests. */
export function builtInImage(
  name: string,
  config: object,
  files: Parameters<typeof writeTar>[0],
  base: readonly PackedLayer[] = [],
): ServedImage {
  const blobs = new Map<string, Blob>()
  const add = ({ blob, digest }: Omit<PackedLayer, 'diffId'>) => {
    blobs.set(digest, blob)
    return { mediaType: blob.mediaType, digest, size: sizeOfBlob(blob) }
  }
  const addBytes = (mediaType: string, bytes: Uint8Array) =>
    add({ blob: { mediaType, bytes }, digest: `sha256:${Bun.SHA256.hash(bytes, 'hex')}` })
  const top = addBytes('application/vnd.oci.image.layer.v1.tar', writeTar(files))
  const description = JSON.stringify({
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: [...base.map(({ diffId }) => diffId), top.digest] },
  })
  const described = addBytes('application/vnd.oci.image.config.v1+json', Buffer.from(description))
  return { name, manifest: addManifest(blobs, described, [...base.map(add), top]), blobs }
}
