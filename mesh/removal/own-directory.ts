import { realpathSync, rmdirSync, unlinkSync } from 'node:fs'
import { rmdir, unlink } from 'node:fs/promises'
import { isAbsolute, normalize, resolve } from 'node:path'
import { codeOf, RemovalError, removal } from './removal.ts'

export { RemovalError } from './removal.ts'

/** How long the walk may hold the event loop between two turns of it. */
const turnMs = 5

/**
 * A directory that is ours alone, and the one way to remove what lies in it: with all that it holds, but never outside of
 * the directory, never through a link, and never across a mount. What is mounted stays as it is, and the removal throws
 * RemovalError (EBUSY) after the rest is gone. A path that is not there is fine.
 */
export class OwnDirectory {
  /** Resolved once, here: no link in it. */
  readonly path: string
  readonly #given: string

  /** @param path must be there; may be reached through links */
  constructor(path: string) {
    if (!isAbsolute(path)) throw new RemovalError('EINVAL', `${JSON.stringify(path)} is not an absolute path`)
    this.#given = resolve(path)
    this.path = realpathSync(path)
  }

  /** @param path absolute, as this directory was given or as it is resolved */
  async remove(path: string): Promise<void> {
    const steps = removal(this.path, this.#namesOf(path))
    let turnEndsMs = performance.now() + turnMs
    for (let step = steps.next([]); !step.done;) {
      const { kind, paths } = step.value
      const call = kind === 'files' ? unlink : rmdir
      const codes = await Promise.all(paths.map((path) => call(path).then(() => undefined, codeOf)))
      if (performance.now() > turnEndsMs) {
        await new Promise<void>((resolve) => setImmediate(resolve))
        turnEndsMs = performance.now() + turnMs
      }
      step = steps.next(codes)
    }
  }

  /** For few and small files: all else waits meanwhile. */
  removeSync(path: string): void {
    const steps = removal(this.path, this.#namesOf(path))
    for (let step = steps.next([]); !step.done;) {
      const call = step.value.kind === 'files' ? unlinkSync : rmdirSync
      step = steps.next(step.value.paths.map((path) => codeFrom(() => call(path))))
    }
  }

  #namesOf(path: string): string[] {
    const plain = normalize(path).replace(/\/$/, '')
    const root = [this.path, this.#given].find((directory) => plain.startsWith(`${directory}/`))
    if (root === undefined) throw new RemovalError('EINVAL', `nothing removed: ${path} is not inside ${this.path}`)
    return plain.slice(root.length + 1).split('/')
  }
}

function codeFrom(call: () => void): string | undefined {
  try {
    call()
    return undefined
  } catch (error) {
    return codeOf(error)
  }
}
