/** Creates images again from a directory that was set aside. It has the layout of containerd's root directory. */
import { createHash } from 'node:crypto'
import { createReadStream, existsSync, linkSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { syncDirectory, writeAtomically } from '../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { listDirectory } from '../host/list-directory.ts'
import type { Images } from '../image/images.ts'
import { repositoryOf } from '../image/pull-access.ts'
import {
  childrenOf,
  type ImageDocument,
  mediaTypeOf,
  ownArchitecture,
  resolveImage,
} from '../image/sharing/manifests.ts'
import type { Blob, ServedImage } from '../oci/registry.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import {
  digestOfName,
  type ImageRecord,
  nameOfRecord,
  readRecords,
  recordFile,
  recordsOf,
  restoreDocuments,
} from './image-records.ts'
import { blobFile, blobsOf, snapshottersOf } from './runtime-files.ts'

const maxManifestBytes = 256 * 1024

const readDocument = (root: string, digest: string): ImageDocument =>
  JSON.parse(readFileSync(blobFile(root, digest), 'utf8'))

/** All blobs of a manifest or index that the directory has, also those of other architectures. */
function blobsBelow(root: string, manifest: string): Map<string, Blob> {
  const blobs = new Map<string, Blob>()
  const add = ({ digest, mediaType }: { digest: string; mediaType: string }): void => {
    const file = blobFile(root, digest)
    const sizeBytes = statSync(file, { throwIfNoEntry: false })?.size
    if (sizeBytes === undefined || blobs.has(digest)) return
    blobs.set(digest, { mediaType, file, offset: 0, sizeBytes })
    if (/\.(?:manifest|index)\./.test(mediaType)) childrenOf(readDocument(root, digest)).forEach(add)
  }
  add({ digest: manifest, mediaType: mediaTypeOf(readDocument(root, manifest)) })
  return blobs
}

/** One entry for each name of the image. Throws if its manifest cannot be read. */
export function servedImages(root: string, { tags, digests }: ImageRecord): ServedImage[] {
  const nameOf = (tag: string) => digests.find((name) => repositoryOf(name) === repositoryOf(tag)) ?? digests[0]!
  const tagged = tags.map((tag) => ({ name: tag, source: nameOf(tag) }))
  const others = digests.filter((name) => !tagged.some(({ source }) => source === name))
  return [...tagged, ...others.map((name) => ({ name, source: name }))].map(({ name, source }) => {
    const manifest = digestOfName(source)
    return { name, manifest, blobs: blobsBelow(root, manifest) }
  })
}

/** Reads and verifies all packed layers of the image. Undefined unless all are intact. */
export async function packedLayers(
  root: string,
  { digests: [name = ''] }: ImageRecord,
): Promise<{ digest: string; size: number }[] | undefined> {
  try {
    const manifest = { mediaType: '', digest: digestOfName(name), size: 0 }
    const { layers } = await resolveImage(manifest, async ({ digest }) => readDocument(root, digest))
    for (const { digest } of layers) {
      const [algorithm = '', hex] = digest.split(':')
      const hash = createHash(algorithm)
      for await (const chunk of createReadStream(blobFile(root, digest))) hash.update(chunk)
      if (hash.digest('hex') !== hex) return undefined
    }
    return layers
  } catch {
    // A blob is missing or unreadable.
    return undefined
  }
}

async function linkBlobs(root: string, target: string, digests: readonly string[]): Promise<void> {
  for (const digest of digests) {
    const link = blobFile(target, digest)
    if (existsSync(link)) continue
    mkdirSync(dirname(link), { recursive: true })
    linkSync(blobFile(root, digest), link)
    await syncDirectory(dirname(link))
  }
}

/** Gives the images' blobs a second link in `target`, so that they survive the removal of the images from the runtime. */
export async function saveImages(root: string, target: string, records: readonly ImageRecord[]): Promise<void> {
  mkdirSync(recordsOf(target), { recursive: true, mode: 0o700 })
  for (const record of records) {
    await linkBlobs(
      root,
      target,
      servedImages(root, record).flatMap(({ blobs }) => [...blobs.keys()]),
    )
    await writeAtomically(recordFile(target, record.id), JSON.stringify(record))
  }
}

export interface Restoring {
  /** The runtime's directory. */
  root: string
  images: Pick<Images, 'find' | 'has' | 'restore'>
  /** The manifest of the pause image, which the runtime may have pulled after the last update of the records. */
  pauseDigest?: string
  log: Logger
  signal: AbortSignal
}

/**
 * Whether the directory has the packed layers of an image that neither the records nor the runtime know. ctr adds such
 * images, and so does an earlier release after a rollback.
 */
async function hasUnrecordedImage(
  saved: string,
  records: readonly ImageRecord[],
  { images, pauseDigest }: Restoring,
): Promise<boolean> {
  const load = async ({ digest }: { digest: string }) => {
    if (statSync(blobFile(saved, digest)).size > maxManifestBytes) throw new Error('the blob is a layer')
    return readDocument(saved, digest)
  }
  for (const hex of listDirectory(join(blobsOf(saved), 'sha256'))) {
    const digest = `sha256:${hex}`
    // Most blobs are not manifests.
    const image = await resolveImage({ mediaType: '', digest, size: 0 }, load).catch(() => undefined)
    if (image?.architecture !== ownArchitecture || digest === pauseDigest) continue
    if (records.some(({ id }) => id === image.id)) continue
    const isPacked = image.layers.every((layer) => existsSync(blobFile(saved, layer.digest)))
    if (isPacked && !(await images.find(image.id))) return true
  }
  return false
}

/**
 * Restores what it can, and deletes the directory unless it may hold the only copy of an image. Returns the names of
 * those images, or undefined if the directory was deleted. Safe to repeat after an interruption.
 * @param beforeDeletion may still read the directory's blobs
 */
export async function restoreImages(
  saved: string,
  restoring: Restoring,
  beforeDeletion: () => Promise<void>,
): Promise<string[] | undefined> {
  const { images, log, signal } = restoring
  const { records, isComplete: areReadable } = readRecords(saved)
  restoreDocuments(saved, records)
  const isComplete = areReadable && !(await hasUnrecordedImage(saved, records, restoring))
  const missing: ImageRecord[] = []
  for (const record of records.filter(({ isBuiltIn }) => !isBuiltIn)) {
    const names = record.tags.length > 0 ? record.tags : record.digests
    const isPresent = (await Promise.all(names.map((name) => images.has(name)))).every(Boolean)
    if (!isPresent) missing.push(record)
  }
  const layers = new Map<ImageRecord, Awaited<ReturnType<typeof packedLayers>>>()
  for (const record of missing) layers.set(record, await packedLayers(saved, record))
  const bytesOf = (record: ImageRecord): number => layers.get(record)!.reduce((sum, { size }) => sum + size, 0)
  // Small images first, so that one large image does not take the room of many.
  const packed = missing.filter((record) => layers.get(record)).sort((a, b) => bytesOf(a) - bytesOf(b))
  const directory = new OwnDirectory(dirname(saved))
  // The unpacked layers are about to be written again, and the disk may not have room for both.
  if (isComplete && missing.every((record) => !record.isImported || packed.includes(record)))
    for (const folder of snapshottersOf(saved)) await directory.remove(folder)
  const failed = missing.filter((record) => !packed.includes(record))
  for (const record of packed) {
    signal.throwIfAborted()
    try {
      // containerd adopts a blob that is already in its store, so the disk needs no room for a copy.
      await linkBlobs(
        saved,
        restoring.root,
        layers.get(record)!.map(({ digest }) => digest),
      )
      // A tag that has moved to another image meanwhile stays there.
      for (const image of servedImages(saved, record)) if (!(await images.has(image.name))) await images.restore(image)
    } catch (error) {
      log.warn('an image was not restored', { image: nameOfRecord(record), error: runtimeMessage(error) })
      failed.push(record)
    }
  }
  await beforeDeletion()
  // Packed layers that could not be unpacked now, for example on a full disk, are tried again later.
  const kept = failed.filter((record) => record.isImported || packed.includes(record))
  for (const { id } of records.filter((record) => !kept.includes(record)))
    rmSync(recordFile(saved, id), { force: true })
  if (kept.length > 0 || !isComplete) return kept.map(nameOfRecord)
  await directory.remove(saved)
  return undefined
}
