import { hkdfSync } from 'node:crypto'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import type { Keyring } from '../../../../../mesh/identity/keyring.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { encryptSnapshot } from '../../archive/encryption.ts'
import { clusterFingerprint } from '../../scheduled/name.ts'
import { type Backup, isRepositoryPath, passwordFile, surplusBackups, volumesFolder } from '../model/backup.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import type { Restic } from '../restic/restic.ts'
import { listBackups } from '../restic/snapshots.ts'
import type { UseDestination } from './connection.ts'
import type { BackupStore } from './store.ts'
import { storedFiles } from './stored-files.ts'

export interface LocalStoreOptions {
  name: string
  use: UseDestination
  keyring: Keyring
  restic: Restic
  limit: RateLimit
  /** The number of backups to keep, by a linearizable read. Rejects without quorum. */
  readKeep(): Promise<number>
  clock: Clock
  log: Logger
}

/** The password of all the cluster's repositories. Existing backups depend on this derivation. */
export function resticPassword({ clusterSeed }: Keyring): string {
  return Buffer.from(hkdfSync('sha256', Buffer.from(clusterSeed, 'hex'), '', 'skein volumes backups', 32)).toString(
    'hex',
  )
}

const weekOf = ({ time }: Backup): number => Math.floor(Date.parse(time) / (7 * 24 * 3600_000))

/** A destination of this node. Only this class creates repositories and removes backups. */
export class LocalStore implements BackupStore {
  readonly name: string
  readonly #options: LocalStoreOptions
  readonly #folder: string
  /** One restic process at a time, however many nodes finish their backups together. */
  readonly #turn = new Semaphore(1)
  /** Repositories whose last check has failed. */
  readonly #suspect = new Set<string>()

  constructor(options: LocalStoreOptions) {
    this.name = options.name
    this.#options = options
    this.#folder = volumesFolder(clusterFingerprint(options.keyring))
  }

  repositories(claim?: string): Promise<string[]> {
    return this.#options.use(async (destination) => {
      const found: string[] = []
      const walk = async (names: string[]) => {
        const folder = [this.#folder, ...names].join('/')
        if (names.length > 0 && !isRepositoryPath(names.join('/'), Math.min(names.length, 3))) return
        if (names.length < 3) for (const name of await destination.folders(folder)) await walk([...names, name])
        else if ((await destination.list(`${folder}/snapshots`)).length > 0) found.push(names.join('/'))
      }
      await walk(claim?.split('/') ?? [])
      return found
    })
  }

  async prepare(repository: string): Promise<void> {
    const { use, keyring, restic, limit } = this.#options
    const files = this.#files(repository, 'full')
    const exists = async () => (await files.sizeOf('config')) !== undefined
    await use(async (destination) => {
      const file = `${this.#folder}/${passwordFile}`
      if (await destination.sizeOf(file)) return
      await destination.write(file, encryptSnapshot(limit.paced(Buffer.from(resticPassword(keyring))), keyring))
    })
    if (await exists()) return
    await this.#turn.run(async () => {
      if (await exists()) return
      if ((await files.list('data')).length > 0) {
        throw new Error(`${this.#folder}/${repository} has lost its file config: put it back, or move the folder away`)
      }
      // An interrupted init leaves a key, and restic then refuses to start again.
      for (const { name } of await files.list('keys')) await files.remove(`keys/${name}`)
      await restic.run(files, ['init'])
    })
  }

  files(repository: string): RepositoryFiles {
    return this.#files(repository, 'append')
  }

  maintain(repository: string): Promise<void> {
    const { restic, readKeep, clock } = this.#options
    return this.#turn.run(async () => {
      const files = this.#files(repository, 'full')
      if ((await files.list('snapshots')).length < 2) return
      const backups = await listBackups(restic, files)
      if (this.#suspect.has(repository) || new Set(backups.slice(0, 2).map(weekOf)).size > 1) {
        this.#suspect.add(repository)
        await restic.run(files, ['check', '--read-data-subset=16M'])
        this.#suspect.delete(repository)
      }
      // As with snapshots, each new backup replaces at most one, even if a restore has brought back a smaller `keep`.
      await this.#remove(repository, surplusBackups(backups, await readKeep(), clock.nowMs()).slice(0, 1))
    })
  }

  /** Keeps the newest `keep` backups of a PVC, counting those of earlier PVCs of its name. Returns how many it removed. */
  forget(claim: string, keep: number): Promise<number> {
    const { restic, clock } = this.#options
    return this.#turn.run(async () => {
      const found = new Map<string, Backup[]>()
      for (const repository of await this.repositories(claim))
        found.set(repository, await listBackups(restic, this.files(repository)))
      if (found.size === 0) return 0
      const surplus = new Set(surplusBackups([...found.values()].flat(), keep, clock.nowMs()))
      for (const [repository, backups] of found)
        await this.#remove(
          repository,
          backups.filter((backup) => surplus.has(backup)),
        )
      return surplus.size
    })
  }

  async #remove(repository: string, backups: Backup[]): Promise<void> {
    if (backups.length === 0) return
    const { restic, log } = this.#options
    // Repacking downloads and uploads data again, so some unused space is tolerated.
    await restic.run(this.#files(repository, 'full'), [
      'forget',
      '--prune',
      '--max-unused=25%',
      ...backups.map(({ id }) => id),
    ])
    for (const { time } of backups) log.info('old volume backup removed', { repository, taken: time, from: this.name })
  }

  #files(repository: string, access: 'append' | 'full'): RepositoryFiles {
    if (!isRepositoryPath(repository)) throw new Error('expected a repository named NAMESPACE/PVC/PV')
    return storedFiles(this.#options.use, `${this.#folder}/${repository}`, this.#options.limit, access)
  }
}
