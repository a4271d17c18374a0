/**
 * One file for each image, inside containerd's root directory. With the packed layers, it suffices to create the image
 * again without containerd's databases.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writeAtomically, writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import { listDirectory } from '../host/list-directory.ts'
import { repositoryOf } from '../image/pull-access.ts'
import { type ImageDocument, resolveImage } from '../image/sharing/manifests.ts'
import { pauseImageName } from '../oci/pause-image.ts'
import type { Image } from '../runtime/generated/cri/api_pb.ts'
import { blobFile } from './runtime-files.ts'

/** Stored as JSON: fields are only added. */
export interface ImageRecord {
  id: string
  tags: string[]
  /** `REPOSITORY@DIGEST`, with the digest of a manifest or index. */
  digests: string[]
  /** No registry has it. */
  isImported: boolean
  /** The pause image, which the executable contains. */
  isBuiltIn: boolean
  /** The index, manifest and configuration in base64, by digest. */
  documents: Record<string, string>
}

export const recordsOf = (root: string): string => join(root, 'skein-images')
export const recordFile = (root: string, id: string): string => join(recordsOf(root), `${id.replace(/\W/g, '-')}.json`)
export const digestOfName = (name: string): string => name.slice(name.indexOf('@') + 1)
export const nameOfRecord = ({ tags, digests, id }: ImageRecord): string => tags[0] ?? digests[0] ?? id

function hasDigest(bytes: Uint8Array, digest: string): boolean {
  const [algorithm = '', hex] = digest.split(':')
  return createHash(algorithm).update(bytes).digest('hex') === hex
}

const readIfPresent = (file: string): Buffer => (existsSync(file) ? readFileSync(file) : Buffer.alloc(0))

/** `isComplete` is false if a record is damaged, or if no release that keeps records has run in this directory. */
export function readRecords(root: string): { records: ImageRecord[]; isComplete: boolean } {
  const names = listDirectory(recordsOf(root)).filter((name) => name.endsWith('.json'))
  const records = names.flatMap((name): ImageRecord[] => {
    try {
      return [JSON.parse(readFileSync(join(recordsOf(root), name), 'utf8'))]
    } catch {
      // The caller learns it from `isComplete`.
      return []
    }
  })
  return { records, isComplete: existsSync(recordsOf(root)) && records.length === names.length }
}

/** Replaces damaged manifests and configurations, without which containerd cannot load their image. Returns the images' names. */
export function restoreDocuments(root: string, records: readonly ImageRecord[]): string[] {
  const restore = ([digest, text]: [string, string]): boolean => {
    const [file, bytes] = [blobFile(root, digest), Buffer.from(text, 'base64')]
    if (readIfPresent(file).equals(bytes) || !hasDigest(bytes, digest)) return false
    mkdirSync(dirname(file), { recursive: true })
    writeAtomicallySync(file, bytes, { sync: 'content', temporary: join(root, 'document.new') })
    return true
  }
  return records.filter(({ documents }) => Object.entries(documents).filter(restore).length > 0).map(nameOfRecord)
}

async function documentsOf(root: string, names: readonly string[]): Promise<Record<string, string>> {
  const documents: Record<string, string> = {}
  const load = async ({ digest }: { digest: string }): Promise<ImageDocument> => {
    const bytes = readFileSync(blobFile(root, digest))
    documents[digest] = bytes.toString('base64')
    return JSON.parse(bytes.toString())
  }
  // An image whose documents are not understood is recorded by its names alone, so that its loss is reported.
  for (const name of names)
    await resolveImage({ mediaType: '', digest: digestOfName(name), size: 0 }, load).catch(() => {})
  return documents
}

/** Keeps the records equal to the runtime's images. One call at a time. */
export class ImageRecords {
  readonly #root: string
  /** What each file was written from, so that an unchanged image costs no I/O. */
  readonly #written = new Map<string, string>()

  constructor(root: string) {
    this.#root = root
  }

  async update(images: readonly Image[], isImported: (id: string) => boolean): Promise<void> {
    const folder = recordsOf(this.#root)
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const wanted = new Set<string>()
    for (const { id, repoTags, repoDigests, pinned } of images) {
      const file = recordFile(this.#root, id)
      const [tags, digests] = [repoTags.toSorted(), repoDigests.toSorted()]
      // An administrator may pin other images with ctr.
      const isBuiltIn =
        pinned && [...tags, ...digests].some((name) => repositoryOf(name) === repositoryOf(pauseImageName))
      const summary = { id, tags, digests, isImported: isImported(id), isBuiltIn }
      wanted.add(file)
      if (this.#written.get(file) === JSON.stringify(summary)) continue
      const text = JSON.stringify({
        ...summary,
        documents: await documentsOf(this.#root, digests),
      } satisfies ImageRecord)
      if (readIfPresent(file).toString() !== text) await writeAtomically(file, text)
      this.#written.set(file, JSON.stringify(summary))
    }
    for (const file of listDirectory(folder).map((name) => join(folder, name))) {
      if (wanted.has(file)) continue
      rmSync(file, { force: true })
      this.#written.delete(file)
    }
  }
}
