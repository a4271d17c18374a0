import { type FSWatcher, lstatSync, type Stats, watch } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fingerprintOf } from './trusted-path.ts'

/** Beyond this, all renames are forgotten. That is safe: a file is at worst held. */
const maxRenamesPerDirectory = 1000

interface Watch {
  watcher: FSWatcher
  /** The directory's device and inode. Undefined if it may have been removed, because its inode is then reused. */
  identity: string | undefined
  /** The entries whose changes are reported. An empty name stands for all. */
  names: Set<string>
  /** Those of `names` that the current listing has asked for. */
  requested: Set<string>
  /** By name, the fingerprints of files whose last event was a rename. A file that is written in place has a later event. */
  renamed: Map<string, string>
}

/**
 * The inotify watches that the latest listing needed. They stay open between listings, because closing a watch drops its
 * queued events, and a file whose creation was seen without its write would count as renamed.
 */
export class Watches {
  /** False if the last listing could not open all watches, so that changes may be missed. */
  isComplete = true
  readonly #byDirectory = new Map<string, Watch>()

  constructor(private readonly changed: () => void) {}

  /** Runs a listing, which calls `add`, and then closes the watches that it did not need. */
  async update(list: () => Promise<void>): Promise<void> {
    this.isComplete = true
    this.#closeWhere(({ identity }, directory) => identity === undefined || identity !== identityOf(directory))
    for (const each of this.#byDirectory.values()) each.requested = new Set()
    await list()
    for (const each of this.#byDirectory.values()) each.names = each.requested
    this.#closeWhere(({ names }) => names.size === 0)
  }

  add(directory: string, name: string): void {
    try {
      const { names, requested } = this.#byDirectory.get(directory) ?? this.#open(directory)
      names.add(name)
      requested.add(name)
    } catch {
      // The machine has no inotify watches left, or the directory has just been removed.
      this.isComplete = false
    }
  }

  wasRenamed(path: string, stats: Stats): boolean {
    return this.#byDirectory.get(dirname(path))?.renamed.get(basename(path)) === fingerprintOf(stats)
  }

  close(): void {
    this.#closeWhere(() => true)
  }

  #closeWhere(isObsolete: (watch: Watch, directory: string) => boolean): void {
    for (const [directory, each] of this.#byDirectory) {
      if (!isObsolete(each, directory)) continue
      each.watcher.close()
      this.#byDirectory.delete(directory)
    }
  }

  #open(directory: string): Watch {
    const identity = identityOf(directory)
    const invalidate = (): void => {
      opened.identity = undefined
      opened.renamed.clear()
      this.changed()
    }
    const watcher = watch(directory, (event, name) => {
      // A rename has the directory's own name when the directory is moved or removed.
      if (!name || (event === 'rename' && name === basename(directory))) return invalidate()
      const { names, renamed } = opened
      renamed.delete(name)
      if (!names.has('') && !names.has(name) && name !== basename(directory)) return
      if (renamed.size >= maxRenamesPerDirectory) renamed.clear()
      // The same event reports that a file was removed.
      const stats = event === 'rename' ? tryStat(join(directory, name)) : undefined
      if (stats) renamed.set(name, fingerprintOf(stats))
      this.changed()
    }).on('error', invalidate)
    const opened: Watch = { watcher, identity, names: new Set(), requested: new Set(), renamed: new Map() }
    this.#byDirectory.set(directory, opened)
    return opened
  }
}

function identityOf(directory: string): string | undefined {
  const stats = tryStat(directory)
  return stats && `${stats.dev} ${stats.ino}`
}

function tryStat(path: string): Stats | undefined {
  try {
    return lstatSync(path)
  } catch {
    // The listing reports an entry that cannot be read.
    return undefined
  }
}
