/** Writes images from the source's containerd to OCI archives. It only lists images and reads files. */
import { createReadStream, existsSync, statSync } from 'node:fs'
import { type FileHandle, mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../../../mesh/file/atomic-file.ts'
import { CommandError } from '../../../../framework/command.ts'
import { tarHeader } from '../../../../payload/tar.ts'
import { type ImageDocument, mediaTypeOf, resolveImage } from '../../../../worker/image/sharing/manifests.ts'
import type { Descriptor } from '../../../../worker/image/sharing/peers.ts'
import { formatReference, parseReference } from '../../../../worker/oci/reference.ts'
import { connectRuntime, runtimeMessage } from '../../../../worker/runtime/connection.ts'
import { assertRoom } from '../data/copy.ts'
import { type Note, podSpecOf, type SavedCluster } from '../model/item.ts'
import { omissionsOf } from '../model/selection.ts'
import { imagesDirectory } from './saved-directory.ts'

const usualSockets = ['/run/k3s/containerd/containerd.sock', '/run/containerd/containerd.sock']
const maxManifestBytes = 256 * 1024
/** The limit of a tar header. */
const maxLayerBytes = 8 * 1024 ** 3

/** Pods count too, because an operator's pods have no other template. */
function imagesOf({ items }: SavedCluster): Set<string> {
  const omissions = omissionsOf(items)
  const references = items
    .filter((item) => !omissions.has(item) || (item.type === 'pods' && omissions.get(item) === 'generated'))
    .flatMap((item) => podSpecOf(item) ?? [])
    .flatMap(({ containers, initContainers = [] }) => [...containers, ...initContainers])
    .flatMap(({ image }) => parseReference(image ?? '') ?? [])
  return new Set(references.map((one) => formatReference(one.digest ? { ...one, tag: undefined } : one)))
}

async function readRuntime(socket: string) {
  const connection = connectRuntime(socket)
  const call = { timeoutMs: 30_000 }
  try {
    const { images } = await connection.images.listImages({}, call)
    const { imageFilesystems } = await connection.images.imageFsInfo({}, call)
    const root = dirname(imageFilesystems[0]!.fsId!.mountpoint)
    const blobs = join(root, 'io.containerd.content.v1.content/blobs')
    return { images, blobs, manifests: await manifestsByImageId(blobs) }
  } catch (error) {
    throw new CommandError(
      `cannot read images from containerd at ${socket} (${runtimeMessage(error)}): name its socket with --runtime-socket, or save with --no-images`,
    )
  } finally {
    connection.close()
  }
}

/** The CRI gives no manifest digest for an image that was loaded from an archive. */
async function manifestsByImageId(blobs: string): Promise<Map<string, string[]>> {
  const manifests = new Map<string, string[]>()
  for (const name of await readdir(join(blobs, 'sha256'))) {
    const file = Bun.file(join(blobs, 'sha256', name))
    // Most other small blobs are not JSON.
    const id = file.size <= maxManifestBytes && (await file.json().catch(() => undefined))?.config?.digest
    if (id) manifests.set(id, [...(manifests.get(id) ?? []), `sha256:${name}`])
  }
  return manifests
}

/** Returns a note for each image that could not be saved. */
export async function saveImages(
  saved: SavedCluster,
  directory: string,
  socket: string | undefined,
  report: (line: string) => void,
): Promise<Note[]> {
  const path = socket?.replace(/^unix:\/\//, '') ?? usualSockets.find(existsSync) ?? usualSockets[0]!
  const { images, blobs, manifests } = await readRuntime(path)
  await mkdir(imagesDirectory(directory), { recursive: true, mode: 0o700 })
  const notes: Note[] = []
  for (const name of imagesOf(saved)) {
    const file = join(imagesDirectory(directory), `${Bun.SHA256.hash(name, 'hex').slice(0, 16)}.tar`)
    const image = images.find(({ repoTags, repoDigests }) => [...repoTags, ...repoDigests].includes(name))
    const candidates = name.includes('@')
      ? [name]
      : [...(image?.repoDigests ?? []), ...(manifests.get(image?.id ?? '') ?? [])]
    const parts = (await Promise.all(candidates.map((one) => partsOf(blobs, one.split('@').at(-1)!)))).find(Boolean)
    if (parts) {
      await writeArchive(file, name, blobs, parts)
      report(`saved the image ${name}`)
    } else if (!existsSync(file)) {
      const reason = image
        ? 'has layers that containerd discarded, or that exceed 8 GiB'
        : 'was not on the server that saved the images'
      notes.push({ subject: `image ${name}`, text: `${reason}. Skein will pull it, unless another server saves it` })
    }
  }
  return notes
}

const blobPath = (blobs: string, digest: string): string => join(blobs, ...digest.split(':'))

/** An image's blobs for this architecture, the root first. Undefined if one is missing. */
async function partsOf(blobs: string, digest: string): Promise<Descriptor[] | undefined> {
  const parts: Descriptor[] = []
  try {
    const file = Bun.file(blobPath(blobs, digest))
    const root = { digest, size: file.size, mediaType: mediaTypeOf(await file.json()) }
    const { layers } = await resolveImage(root, (blob): Promise<ImageDocument> => {
      parts.push(blob)
      return Bun.file(blobPath(blobs, blob.digest)).json()
    })
    const isWhole = layers.every(
      ({ digest, size }) => size < maxLayerBytes && statSync(blobPath(blobs, digest)).size === size,
    )
    return isWhole ? [...new Map([...parts, ...layers].map((part) => [part.digest, part])).values()] : undefined
  } catch {
    // The caller tries the image's other manifests, and then reports it.
    return undefined
  }
}

async function writeArchive(path: string, name: string, blobs: string, parts: Descriptor[]): Promise<void> {
  const partial = `${path}.partial`
  await rm(partial, { force: true })
  await assertRoom(
    dirname(path),
    parts.reduce((sum, { size }) => sum + size, 0),
  )
  await writeAtomically(path, (file) => fillArchive(file, name, blobs, parts), { sync: 'content', temporary: partial })
}

async function fillArchive(file: FileHandle, name: string, blobs: string, parts: Descriptor[]): Promise<void> {
  const add = async (entry: string, sizeBytes: number, chunks: AsyncIterable<Buffer> | Buffer[]) => {
    await file.appendFile(tarHeader({ path: entry, mode: 0o644, sizeBytes }))
    for await (const chunk of chunks) await file.appendFile(chunk)
    await file.appendFile(Buffer.alloc(-sizeBytes & 511))
  }
  const index = { schemaVersion: 2, manifests: [{ ...parts[0], annotations: { 'io.containerd.image.name': name } }] }
  for (const [entry, value] of Object.entries({ 'oci-layout': { imageLayoutVersion: '1.0.0' }, 'index.json': index })) {
    const content = Buffer.from(JSON.stringify(value))
    await add(entry, content.length, [content])
  }
  for (const { digest, size } of parts)
    await add(blobPath('blobs', digest), size, createReadStream(blobPath(blobs, digest), { highWaterMark: 1 << 20 }))
  await file.appendFile(Buffer.alloc(1024))
}
