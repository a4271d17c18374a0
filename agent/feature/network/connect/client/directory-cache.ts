import { join } from 'node:path'
import { userCacheDirectory } from '../../../../../mesh/file/platform.ts'
import { createPrivateDirectory, readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Directory } from '../protocol/messages.ts'
import { isDirectory, type Profile } from './profile.ts'

export const defaultCacheDirectory = (env: NodeJS.ProcessEnv): string =>
  process.geteuid?.() === 0 ? '/var/cache/skein-connect' : join(userCacheDirectory(env), 'connect')

/** Keeps the latest list of nodes, so that a profile outlives the nodes in it, and removed nodes are no longer trusted. */
export class DirectoryCache {
  readonly #path: string
  #saved: Promise<void> = Promise.resolve()

  constructor(
    private readonly folder: string,
    private readonly profile: Profile,
    private readonly log: Logger,
  ) {
    this.#path = join(folder, `${profile.keyPair.publicKey.toString('hex')}.json`)
  }

  async read(): Promise<Directory> {
    try {
      const cached: unknown = JSON.parse((await readPrivateFile(this.#path)) ?? 'null')
      if (isDirectory(cached)) return cached
    } catch (error) {
      this.log.warn('the saved list of nodes is ignored', { error: (error as Error).message })
    }
    return this.profile.directory
  }

  save(directory: Directory): void {
    this.#saved = this.#saved
      .then(() => createPrivateDirectory(this.folder))
      .then(() => this.read())
      .then((known) =>
        Bun.deepEquals(known, directory) ? undefined : writePrivateFile(this.#path, JSON.stringify(directory)),
      )
      .catch((error: Error) => this.log.warn('the list of nodes was not saved', { error: error.message }))
  }

  flush(): Promise<void> {
    return this.#saved
  }
}
