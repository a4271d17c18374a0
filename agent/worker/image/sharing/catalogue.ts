import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { repositoryOf } from '../pull-access.ts'
import { publicGrant, type SharedImage } from './peers.ts'

/** Beyond this, an image's oldest credentials need the registry again. */
const maxGrants = 100

export interface CatalogueEntry extends SharedImage {
  /** Its layers. For an archive, all blobs of all architectures. */
  digests: string[]
}

export const digestNameOf = ({ name, root }: SharedImage): string => `${repositoryOf(name)}@${root.digest}`

/** The entries after a pull or an import. An image that loses its tag stays available by its digest. Pure. */
export function withEntry(entries: readonly CatalogueEntry[], added: CatalogueEntry): CatalogueEntry[] {
  const before = entries.find(({ name }) => name === added.name)
  const others = entries.filter((entry) => entry !== before)
  if (before === undefined) return [...others, added]
  if (before.root.digest !== added.root.digest) {
    return [...withEntry(others, { ...before, name: digestNameOf(before) }), added]
  }
  const grants = [...new Set([...added.grants, ...before.grants])]
  const merged = {
    ...before,
    grants: grants.includes(publicGrant) ? [publicGrant] : grants.slice(0, maxGrants),
    digests: [...new Set([...before.digests, ...added.digests])],
    isImported: before.isImported || added.isImported,
    resolvedMs: Math.max(before.resolvedMs, added.resolvedMs),
  }
  return entries.map((entry) => (entry === before ? merged : entry))
}

/**
 * The images that this node offers to others, and who may have them. Unlike in PullRecords, an unrecorded image is
 * closed, and a node's own credentials do not make an image public.
 */
export class Catalogue {
  readonly salt: string = randomBytes(16).toString('base64url')
  readonly #file: string
  readonly #presentNames: () => Promise<Set<string>>
  readonly #log: Logger
  readonly #updates = new KeyedMutex()
  #entries: CatalogueEntry[] = []

  /** @param presentNames the names with a digest of the runtime's images */
  constructor(file: string, presentNames: () => Promise<Set<string>>, log: Logger) {
    this.#file = file
    this.#presentNames = presentNames
    this.#log = log
    try {
      const { salt, entries } = JSON.parse(readFileSync(file, 'utf8')) as { salt: string; entries: CatalogueEntry[] }
      this.#entries = [...entries]
      this.salt = salt
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        log.warn('the list of shared images cannot be read', { file })
    }
  }

  /** Leaves out the images that have been removed. */
  async list(): Promise<CatalogueEntry[]> {
    const present = await this.#presentNames()
    return this.#entries.filter((entry) => present.has(digestNameOf(entry)))
  }

  add(entry: CatalogueEntry): Promise<void> {
    const file = this.#file
    return this.#updates.run(file, async () => {
      try {
        const entries = withEntry(await this.list(), entry)
        if (Bun.deepEquals(entries, this.#entries)) return
        this.#entries = entries
        await writeAtomically(file, JSON.stringify({ salt: this.salt, entries }), { sync: 'content' })
      } catch (error) {
        this.#log.warn('the list of shared images cannot be saved', { file, error: (error as Error).message })
      }
    })
  }
}
