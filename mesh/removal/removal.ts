import { randomUUID } from 'node:crypto'
import { closeSync, constants, openSync, readlinkSync, renameSync } from 'node:fs'
import { readEntries } from './entries.ts'
import { mountIdOf } from './mount-id.ts'

/** What the walk wants removed next: files, or one empty folder. */
export interface Step {
  kind: 'files' | 'folder'
  paths: Buffer[]
}

/** Answered by the errors' codes, undefined where a path is gone. So one walk serves those who wait and those who cannot. */
export type Steps = Generator<Step, void, (string | undefined)[]>

export class RemovalError extends Error {
  override readonly name = 'RemovalError'
  /** @param code as node's errors have it; EBUSY where something is mounted */
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message)
  }
}

/** Folders held open at a time; those below are moved up first. */
const deepest = 32
/** Looks at one folder: if somebody goes on writing in it, it is given up after the last. */
const mostPasses = 100
/** A walk misses an entry that is renamed or created during its last pass, and is then repeated. */
const maxWalks = 10

/**
 * Removes one path below `root`, if it is there. Each folder is opened below its open parent and never through a link, so
 * nobody who swaps one for a link meanwhile leads the way out; one that lies on another mount than `root` stays whole.
 * What else can be removed is, before it throws RemovalError.
 */
export function* removal(root: string, names: string[]): Steps {
  const opened: number[] = []
  try {
    opened.push(openSync(root, folderFlags))
    const mountId = mountIdOf(opened[0]!)
    for (const name of names.slice(0, -1)) {
      const fd = openBelow(opened.at(-1)!, name)
      if (fd === undefined) return
      opened.push(fd)
      if (mountIdOf(fd) !== mountId) throw mounted(pathOf(fd))
    }
    for (let attempt = 1; ; attempt++) {
      const walk = new Walk(mountId)
      yield* walk.remove(opened.at(-1)!, Buffer.from(names.at(-1)!).toString('latin1'))
      if (walk.failure === undefined) return
      if (walk.failure.code !== 'ENOTEMPTY' || attempt === maxWalks) throw walk.failure
    }
  } catch (error) {
    // The whole directory is gone.
    if (opened.length > 0 || codeOf(error) !== 'ENOENT') throw error
  } finally {
    for (const fd of opened) closeSync(fd)
  }
}

class Walk {
  readonly #mountId: number
  /** The first thing that stayed. */
  failure: RemovalError | undefined
  #removed = 0
  /** The folder that goes with all it holds. */
  #top: number | undefined

  constructor(mountId: number) {
    this.#mountId = mountId
  }

  *remove(parent: number, name: string): Steps {
    const [code] = yield { kind: 'files', paths: [below(parent, name)] }
    if (code === 'EISDIR') yield* this.#removeFolder(parent, name, 0)
    else this.#note(code, parent, name)
  }

  *#removeFolder(parent: number, name: string, depth: number): Steps {
    const path = below(parent, name)
    let fd: number
    try {
      if (depth === deepest) {
        renameSync(path, below(this.#top!, `.removed-${randomUUID()}`))
        return this.#note(undefined, parent, name)
      }
      fd = openSync(path, folderFlags)
    } catch (error) {
      return this.#note(codeOf(error), parent, name)
    }
    try {
      if (mountIdOf(fd) !== this.#mountId) return this.#note('EBUSY', parent, name)
      this.#top ??= fd
      yield* this.#empty(fd, depth)
    } finally {
      closeSync(fd)
    }
    const [code] = yield { kind: 'folder', paths: [path] }
    // Something stayed, which is noted, or came meanwhile, which the next pass sees.
    if (code !== 'ENOTEMPTY' || depth === 0) this.#note(code, parent, name)
  }

  /** Again while it helps: names may appear meanwhile, or change from file to folder. */
  *#empty(fd: number, depth: number): Steps {
    for (let pass = 0; pass < mostPasses; pass++) {
      const removedBefore = this.#removed
      for (const entries of readEntries(fd)) {
        const files = entries.filter((entry) => !entry.isFolder)
        const codes = yield { kind: 'files', paths: files.map(({ name }) => below(fd, name)) }
        for (const [index, { name }] of files.entries()) {
          if (codes[index] === 'EISDIR') yield* this.#removeFolder(fd, name, depth + 1)
          else this.#note(codes[index], fd, name)
        }
        for (const { name, isFolder } of entries) if (isFolder) yield* this.#removeFolder(fd, name, depth + 1)
      }
      if (this.#removed === removedBefore) return
    }
  }

  #note(code: string | undefined, parent: number, name: string): void {
    if (code === undefined) this.#removed++
    // Gone, or another kind of file than a moment ago, which the next pass sees.
    else if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'ELOOP') return
    else {
      const path = `${pathOf(parent)}/${Buffer.from(name, 'latin1')}`
      this.failure ??= code === 'EBUSY' ? mounted(path) : new RemovalError(code, `cannot remove ${path}: ${code}`)
    }
  }
}

const folderFlags = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW

/** @param name as latin1 */
function below(fd: number, name: string): Buffer {
  return Buffer.from(`/proc/self/fd/${fd}/${name}`, 'latin1')
}

function openBelow(fd: number, name: string): number | undefined {
  try {
    return openSync(`/proc/self/fd/${fd}/${name}`, folderFlags)
  } catch (error) {
    const code = codeOf(error)
    if (code === 'ENOENT') return undefined
    const reason =
      code === 'ELOOP' || code === 'ENOTDIR' ? 'is not a directory (symbolic links are not followed)' : code
    throw new RemovalError(code, `nothing removed: ${pathOf(fd)}/${name} ${reason}`)
  }
}

export function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? String(error)
}

function pathOf(fd: number): string {
  return readlinkSync(`/proc/self/fd/${fd}`)
}

function mounted(path: string): RemovalError {
  return new RemovalError('EBUSY', `${path} is mounted: it is kept with its contents`)
}
