import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isManifestName } from '../../../worker/manifest/manifest-folder.ts'
import type { FileStatus } from './rpc.ts'
import { type ResolvedPath, resolveTrusted } from './trusted-path.ts'
import { Watches } from './watches.ts'

const maxEntries = 1000
const manifestExtension = /\.(?:ya?ml|json)$/i

export type FoundFile = ResolvedPath & { file: string }

export interface Listing {
  found: FoundFile[]
  /** The entries that are skipped or cannot be used. */
  others: FileStatus[]
}

/** Lists the manifests in a directory tree, and reports the changes that follow. The directory need not exist. */
export class ManifestDirectory {
  readonly #watches: Watches
  #entryCount = 0

  constructor(
    private readonly path: string,
    /** Left out, because its files are static pods. */
    private readonly staticPodPath: string | undefined,
    changed: () => void,
  ) {
    this.#watches = new Watches(changed)
  }

  /** False if changes may be missed. */
  get isWatched(): boolean {
    return this.#watches.isComplete
  }

  async list(): Promise<Listing> {
    this.#entryCount = 0
    const listing: Listing = { found: [], others: [] }
    await this.#watches.update(() => this.#visit([], this.path, '.', listing))
    return listing
  }

  /** Whether this version of the file was seen to arrive by a rename, so that its writer had finished. */
  wasRenamed({ path, stats }: FoundFile): boolean {
    return this.#watches.wasRenamed(path, stats)
  }

  close(): void {
    this.#watches.close()
  }

  async #visit(parents: string[], name: string, file: string, listing: Listing): Promise<void> {
    const { found, others } = listing
    try {
      const entry = await resolveTrusted(parents.at(-1) ?? '/', name, (directory, each) =>
        this.#watches.add(directory, each),
      )
      if (entry === undefined && file === '.') return
      if (entry === undefined) throw new Error('it is a broken symbolic link')
      if ([entry.path, join(this.path, file)].includes(this.staticPodPath ?? '')) {
        others.push({ file, state: 'skipped', reason: '--pod-manifest-path uses it for static pods' })
      } else if (entry.stats.isDirectory()) await this.#visitDirectory(parents, { ...entry, file }, listing)
      else if (file === '.') throw new Error('it must be a directory')
      else if (!manifestExtension.test(name)) {
        others.push({ file, state: 'skipped', reason: 'its name does not end in .yaml, .yml or .json' })
      } else if (!entry.stats.isFile()) throw new Error('it is not a regular file')
      else if (entry.risk) throw new Error(entry.risk)
      else found.push({ ...entry, file })
    } catch (error) {
      others.push({ file, state: 'failed', reason: (error as Error).message })
    }
  }

  async #visitDirectory(parents: string[], { path, file, risk }: FoundFile, listing: Listing): Promise<void> {
    if (risk) throw new Error(risk)
    if (parents.includes(path)) throw new Error('its symbolic links form a loop')
    this.#watches.add(path, '')
    const names = (await readdir(path)).filter(isManifestName).sort()
    this.#entryCount += names.length
    if (this.#entryCount > maxEntries)
      throw new Error(`there are more than ${maxEntries} files: combine or remove some`)
    for (const name of names.filter((each) => !each.endsWith('.skip'))) {
      const child = join(file, name)
      if (names.includes(`${name}.skip`))
        listing.others.push({ file: child, state: 'skipped', reason: `${name}.skip exists` })
      else await this.#visit([...parents, path], name, child, listing)
    }
  }
}
