import { readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { KeyedMutex } from '../../../mesh/concurrency/keyed-mutex.ts'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { ServedImage } from '../oci/registry.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import type { Images } from './images.ts'
import { repositoryOf } from './pull-access.ts'
import type { PullRecords } from './pull-records.ts'

interface Dependencies {
  images: Images
  pullRecords: PullRecords
  log: Logger
}

/**
 * By image name, what may not take that name from another image: the manifest digests that were loaded from the folder already,
 * and the archives (see `identityOf`) that were in the folder when the name was imported by command.
 */
type Outdated = Record<string, string[]>

/**
 * Imports archives: by command, and at each start those in the node's image folder. An archive in the folder moves a tag only
 * when it is new, so that a restart does not roll back a later import or pull.
 */
export class ImageImports {
  readonly #dependencies: Dependencies
  readonly #folder: string | undefined
  readonly #file: string
  readonly #turns = new KeyedMutex()
  /** Undefined at the first start with this release. */
  #outdated: Outdated | undefined

  /** @param file where it keeps its record */
  constructor(dependencies: Dependencies, folder: string | undefined, file: string) {
    this.#dependencies = dependencies
    this.#folder = folder
    this.#file = file
    try {
      this.#outdated = JSON.parse(readFileSync(file, 'utf8')) as Outdated
    } catch {
      // Without the record, the images that the runtime holds show what was loaded.
    }
  }

  /** Whoever may import gives the images to all pods. */
  async import(file: string): Promise<string[]> {
    const names = await this.#import(file)
    const archives = this.#archives().map(identityOf)
    if (archives.length === 0) return names
    const digestsOf = (name: string) => this.#outdated?.[name]?.filter((entry) => !entry.includes(' ')) ?? []
    await this.#note(Object.fromEntries(names.map((name) => [name, [...digestsOf(name), ...archives]])))
    return names
  }

  /** A damaged archive must not keep the node from starting. */
  async loadFolder(signal: AbortSignal): Promise<void> {
    const seen: Outdated = {}
    /** Names that no image had: of several archives with such a name, the last gets it. */
    const free = new Set<string>()
    for (const file of this.#archives()) {
      if (signal.aborted) return
      const offered: ServedImage[] = []
      try {
        await this.#import(file, (image) => {
          offered.push(image)
          return this.#mayLoad(image, file, free)
        })
        for (const { name, manifest } of offered) seen[name] = [...(seen[name] ?? []), manifest]
      } catch (error) {
        if (signal.aborted) return
        this.#dependencies.log.error('image archive not loaded', { file, error: runtimeMessage(error) })
      }
    }
    if (Object.keys(seen).length > 0) await this.#note(seen)
  }

  async #mayLoad({ name, manifest }: ServedImage, file: string, free: Set<string>): Promise<boolean> {
    const present = await this.#dependencies.images.list()
    const holder = present.find(({ repoTags }) => repoTags.includes(name))
    const digestName = `${repositoryOf(name)}@${manifest}`
    if (holder === undefined) free.add(name)
    if (free.has(name) || holder?.repoDigests.includes(digestName)) return true
    const outdated = this.#outdated?.[name]
    const isOutdated = outdated
      ? outdated.includes(manifest) || outdated.includes(identityOf(file))
      : present.some(({ repoDigests }) => repoDigests.includes(digestName))
    if (isOutdated)
      this.#dependencies.log.info('image in archive skipped: a newer image has its tag', { image: name, file })
    return !isOutdated
  }

  async #import(file: string, isWanted?: (image: ServedImage) => Promise<boolean>): Promise<string[]> {
    const names = await this.#dependencies.images.importArchive(file, isWanted)
    await this.#dependencies.pullRecords.imported(names)
    return names
  }

  #archives(): string[] {
    const folder = this.#folder
    if (!folder || !statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return []
    const names = readdirSync(folder).filter((name) => name.endsWith('.tar'))
    return names.sort().map((name) => join(folder, name))
  }

  /** Forgets names that no image has any more. Writes only if something changed. */
  #note(changes: Outdated): Promise<void> {
    return this.#turns.run(this.#file, async () => {
      const tags = new Set((await this.#dependencies.images.list()).flatMap(({ repoTags }) => repoTags))
      const before = JSON.stringify(this.#outdated)
      const entries = Object.entries({ ...this.#outdated, ...changes })
      this.#outdated = Object.fromEntries(entries.filter(([name]) => tags.has(name)))
      const text = JSON.stringify(this.#outdated)
      if (text === before) return
      try {
        await writeAtomically(this.#file, text, { sync: 'content' })
      } catch (error) {
        this.#dependencies.log.warn('could not record which image archives were loaded', {
          error: (error as Error).message,
        })
      }
    })
  }
}

/** Changes when the file is replaced. Unlike a digest, it contains spaces. */
function identityOf(file: string): string {
  const stat = statSync(file, { throwIfNoEntry: false })
  return `${basename(file)} ${stat?.size} ${stat?.mtimeMs}`
}
