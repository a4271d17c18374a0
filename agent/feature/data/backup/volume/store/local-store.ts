import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import type { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { Semaphore } from '../../../../../../mesh/concurrency/semaphore.ts'
import type { LiveKeyring } from '../../../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import { newestFirst, shortId } from '../model/ancestry.ts'
import { type Backup, claimOf, type Health, isRepositoryPath, splitKeyId, withHealth } from '../model/backup.ts'
import { replacedBackups, surplusBackups } from '../model/choice.ts'
import { pacedReads, type RepositoryFiles } from '../restic/files.ts'
import type { Restic } from '../restic/restic.ts'
import { listBackups, snapshotIds } from '../restic/snapshots.ts'
import type { UseDestination } from './connection.ts'
import { Integrity } from './integrity.ts'
import { type Passwords, readPasswordFiles, repositoriesFolder, storePasswords } from './passwords.ts'
import type { BackupStore } from './store.ts'
import { storedFiles } from './stored-files.ts'

export interface LocalStoreOptions {
  name: string
  use: UseDestination
  liveKeyring: LiveKeyring
  passwords: Passwords
  restic: Restic
  limit: RateLimit
  /** The number of backups to keep, by a linearizable read. Rejects without quorum. */
  readKeep(): Promise<number>
  everyMs(): number | undefined
  clock: Clock
  log: Logger
}

interface ForgetPlan {
  found: Map<string, Backup[]>
  surplus: Backup[]
  /** Repositories that are removed unread. */
  emptied: string[]
  /** Of all backups that are removed. */
  ids: string[]
}

/** A destination of this node. Only this class creates repositories and removes backups. */
export class LocalStore implements BackupStore {
  readonly name: string
  readonly #options: LocalStoreOptions
  readonly #folder: string
  /** One restic process at a time, however many nodes finish their backups together. */
  readonly #turn = new Semaphore(1)
  /** By PVC. A check can take hours, and holds up only the changes to its own repository. */
  readonly #claims = new Map<string, { lock: Semaphore; users: number }>()
  readonly #integrity: Integrity

  constructor(options: LocalStoreOptions) {
    this.name = options.name
    this.#options = options
    this.#folder = repositoriesFolder(options.liveKeyring.current)
    const files = (repository: string, access: 'append' | 'full') =>
      pacedReads(this.#files(repository, access), options.limit)
    this.#integrity = new Integrity({ ...options, folder: this.#folder, files })
  }

  /** The reasons by repository. */
  get damaged(): ReadonlyMap<string, string> {
    return this.#integrity.damaged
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
    const { use, liveKeyring, restic } = this.#options
    const files = this.#files(repository, 'full')
    const exists = async () => (await files.sizeOf('config')) !== undefined
    await use((destination) => storePasswords(destination, liveKeyring.current))
    if (await exists()) {
      if ((await this.health(repository)).damage)
        await this.#change(repository, () => this.#integrity.repair(repository))
      return
    }
    await this.#turn.run(async () => {
      if (await exists()) return
      if ((await files.list('data')).length > 0) {
        throw new Error(`${this.#folder}/${repository} has lost its file config: put it back, or move the folder away`)
      }
      // An interrupted init leaves a key, and restic then refuses to start again.
      for (const { name } of await files.list('keys')) await files.remove(`keys/${name}`)
      await restic.run(files, ['init'])
      await this.#integrity.reset(repository)
    })
  }

  files(repository: string): RepositoryFiles {
    return this.#files(repository, 'append')
  }

  health(repository: string): Promise<Health> {
    return this.#integrity.health(checked(repository))
  }

  verify(repository: string): Promise<Health> {
    return this.#alone(repository, () => this.#integrity.verify(checked(repository)))
  }

  checkIfDue(repository: string): Promise<void> {
    return this.#alone(repository, () => this.#integrity.checkIfDue(repository))
  }

  passwordFiles(fingerprint: string): Promise<Record<string, string>> {
    return this.#options.use((destination) => readPasswordFiles(destination, fingerprint))
  }

  maintain(repository: string): Promise<void> {
    const { restic, readKeep, everyMs, clock, passwords } = this.#options
    return this.#change(checked(repository), async () => {
      const found = new Map<string, Backup[]>()
      for (const name of await this.repositories(claimOf(repository))) {
        if (splitKeyId(name).volume !== splitKeyId(repository).volume || !passwords.opens(name)) continue
        // A repository from before a key rotation gets no further backup that would repair it.
        if (name !== repository) await this.#integrity.repair(name)
        const backups = newestFirst(await listBackups(restic, this.files(name)))
        const health = await this.#integrity.settle(name, name === repository ? backups[0]?.id : undefined)
        if (health.damage) throw new Error(`${name} is still damaged: ${health.damage}`)
        found.set(
          name,
          backups.map((backup) => withHealth(backup, health)),
        )
      }
      const all = [...found.values()].flat()
      if (all.length < 2) return
      await this.#remove(found, replacedBackups(all, { keep: await readKeep(), everyMs: everyMs() }, clock.nowMs()))
    })
  }

  /** Keeps the newest `keep` backups of a PVC, counting those of earlier PVCs of its name. Returns how many it removed. */
  forget(claim: string, keep: number): Promise<number> {
    return this.#change(claim, async () => {
      const { found, surplus, emptied, ids } = await this.planForget(claim, keep)
      for (const name of emptied) await this.#empty(name)
      await this.#remove(found, surplus)
      return ids.length
    })
  }

  /** What `forget` would remove. */
  async planForget(claim: string, keep: number): Promise<ForgetPlan> {
    const { restic, clock, passwords } = this.#options
    const repositories = await this.repositories(claim)
    const found = new Map<string, Backup[]>()
    for (const name of keep === 0 ? [] : repositories.filter((one) => passwords.opens(one))) {
      const health = await this.health(name)
      found.set(
        name,
        (await listBackups(restic, this.files(name))).map((backup) => withHealth(backup, health)),
      )
    }
    const all = [...found.values()].flat()
    const surplus = surplusBackups(all, keep, clock.nowMs())
    const plan: ForgetPlan = { found, surplus, emptied: [], ids: surplus.map(({ id }) => id) }
    for (const name of repositories.filter((one) => !found.has(one))) {
      const ids = await snapshotIds(this.files(name))
      const later = all.filter(({ lineage }) => ids.every((id) => lineage?.parents.includes(shortId(id))))
      if (later.length < keep) continue
      plan.emptied.push(name)
      plan.ids.push(...ids)
    }
    return plan
  }

  async #remove(found: Map<string, Backup[]>, surplus: readonly Backup[]): Promise<void> {
    const { restic, log } = this.#options
    for (const [repository, held] of found) {
      const backups = held.filter((backup) => surplus.includes(backup))
      if (backups.length === 0) continue
      const kept = held.filter((backup) => !backups.includes(backup))
      // restic cannot prune while a backup lacks data. Repacking transfers data again, so some unused space is tolerated.
      const prune = kept.some(({ damage }) => damage) ? [] : ['--prune', '--max-unused=25%']
      await restic.run(this.#files(repository, 'full'), ['forget', ...prune, ...backups.map(({ id }) => id)])
      if (kept.length === 0) await this.#integrity.reset(repository)
      for (const { time } of backups)
        log.info('old volume backup removed', { repository, taken: time, from: this.name })
    }
  }

  /** Needs no password, and works whatever the damage. The snapshots go first, so that no backup ever lacks its data. */
  async #empty(repository: string): Promise<void> {
    const files = this.#files(repository, 'full')
    const locks = await files.list('locks')
    if (locks.length > 0 && this.#options.passwords.opens(repository)) {
      await this.#options.restic.run(files, ['unlock'])
      if ((await files.list('locks')).length > 0) throw new Error(`a backup to ${repository} is running: try again`)
    }
    for (const type of ['snapshots', 'index', 'data'])
      for (const { name } of await files.list(type)) await files.remove(`${type}/${name}`)
    await this.#integrity.reset(repository)
    this.#options.log.info('all backups of a volume removed', { repository, from: this.name })
  }

  #change<T>(path: string, work: () => Promise<T>): Promise<T> {
    return this.#alone(path, () => this.#turn.run(work))
  }

  async #alone<T>(path: string, work: () => Promise<T>): Promise<T> {
    const claim = claimOf(path)
    const entry = this.#claims.get(claim) ?? { lock: new Semaphore(1), users: 0 }
    this.#claims.set(claim, entry)
    entry.users++
    try {
      return await entry.lock.run(work)
    } finally {
      if (--entry.users === 0) this.#claims.delete(claim)
    }
  }

  #files(repository: string, access: 'append' | 'full'): RepositoryFiles {
    const files = storedFiles(this.#options.use, `${this.#folder}/${checked(repository)}`, this.#options.limit, access)
    return { ...files, keyId: splitKeyId(repository).keyId }
  }
}

function checked(repository: string): string {
  if (!isRepositoryPath(repository)) throw new Error('expected a repository named NAMESPACE/PVC/PV')
  return repository
}
