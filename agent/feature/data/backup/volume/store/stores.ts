import type { Client } from '../../../../../../api/client/client.ts'
import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import { backoffMs } from '../../../../../../mesh/clock/backoff.ts'
import type { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import type { Peers } from '../../../../../framework/peer-rpc.ts'
import { newestFirst } from '../model/ancestry.ts'
import { type Findings, type LocatedBackup, splitKeyId, withHealth } from '../model/backup.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import { type Restic, ResticError } from '../restic/restic.ts'
import { listBackups, snapshotIds } from '../restic/snapshots.ts'
import { announcedStores } from './announcement.ts'
import type { LocalStore } from './local-store.ts'
import type { Passwords } from './passwords.ts'
import { remoteStore } from './peer-rpc.ts'
import type { BackupStore } from './store.ts'

export const noDestination =
  'no node has a backup destination: add one with skein install --snapshots DESTINATION, or with skein backup add-destination'

export interface StoresOptions {
  own(): LocalStore[]
  client: Client
  peers: Peers
  limit: RateLimit
  restic: Restic
  passwords: Passwords
}

export type Found = LocatedBackup & { files: RepositoryFiles; store: BackupStore }

/** All destinations of the cluster. */
export class Stores {
  readonly #options: StoresOptions

  constructor(options: StoresOptions) {
    this.#options = options
  }

  get own(): LocalStore[] {
    return this.#options.own()
  }

  /** By name, with one entry for each node that has the destination. This node comes first. */
  async all(): Promise<Map<string, BackupStore[]>> {
    const { client, peers, limit } = this.#options
    const { items } = await client.resource(nodes).list({ resourceVersion: '0' })
    const remote = items.flatMap((node) => {
      const key = peers.members().find(({ name }) => name === node.metadata?.name)?.key
      if (key === undefined || key === peers.links.self) return []
      return announcedStores(node).map((name) => remoteStore(peers.tunnels, key, name, limit))
    })
    const all = Map.groupBy([...this.own, ...remote], ({ name }) => name)
    // Every peer has the destinations of the settings. While one is down, a node must not call all of them.
    for (const { name } of this.own) all.get(name)?.splice(3)
    return all
  }

  /** Runs `work` once for each destination, and returns the problems. */
  async visit(work: (store: BackupStore) => Promise<void>): Promise<string[]> {
    const all = await this.all()
    const problems = all.size === 0 ? [noDestination] : []
    for (const [name, routes] of all) {
      await firstWorking(routes, work).catch((error: Error) => problems.push(`${name}: ${error.message}`))
    }
    return problems
  }

  /** The backups of all PVCs that have had this name, or of one volume among them. Newest first. */
  async find(claim: string, only?: string): Promise<Findings<Found>> {
    const parts: Survey[] = []
    const problems = await this.visit(async (store) => {
      const found: Survey[] = []
      for (const repository of await store.repositories(claim)) {
        if (only === undefined || splitKeyId(repository).volume === splitKeyId(only).volume)
          found.push(await this.#survey(store, repository))
      }
      parts.push(...found)
    })
    const backups = newestFirst(parts.flatMap((part) => part.backups))
    return { backups, unreadable: parts.flatMap((part) => part.unreadable), problems }
  }

  async #survey(store: BackupStore, repository: string): Promise<Survey> {
    const { restic, passwords } = this.#options
    const files = withRetries(store.files(repository))
    const ids = await snapshotIds(files)
    const unreadable = (ids: string[], why: string) =>
      ids.length === 0 ? [] : [{ ids, reason: `${store.name}: ${repository} ${why}` }]
    if (!passwords.opens(repository)) return { backups: [], unreadable: unreadable(ids, lacksKeys) }
    const listed = await listBackups(restic, files, ids).catch((error) => {
      if (error instanceof ResticError) return error
      throw error
    })
    if (listed instanceof ResticError)
      return { backups: [], unreadable: unreadable(ids, `cannot be opened: ${listed.cause}`) }
    const health = await store.health(repository)
    const place = { repository, destination: store.name, files, store }
    // Retention may have removed a backup meanwhile.
    const missing = ids.filter((id) => !listed.some((backup) => backup.id === id))
    const damaged = missing.length === 0 ? [] : (await snapshotIds(files)).filter((id) => missing.includes(id))
    return {
      backups: listed.map((backup) => ({ ...withHealth(backup, health), ...place })),
      unreadable: unreadable(damaged, 'has a damaged backup whose time is unknown'),
    }
  }
}

type Survey = Omit<Findings<Found>, 'problems'>

export const lacksKeys = 'is encrypted with keys from a rotation that this cluster lacks (--recovery-key-file opens it)'

/** The first route to a destination on which `work` succeeds. Throws the first error if there is none. */
export async function firstWorking(
  routes: BackupStore[],
  work: (store: BackupStore) => Promise<void>,
): Promise<BackupStore> {
  let failure: unknown
  for (const store of routes) {
    try {
      await work(store)
      return store
    } catch (error) {
      failure ??= error
    }
  }
  throw failure
}

const retries = 4

/** Repeats failed requests, so that a short outage does not end a transfer of hours. */
export function withRetries(files: RepositoryFiles): RepositoryFiles {
  const retried = async <T>(request: () => Promise<T>): Promise<T> => {
    for (let failures = 0; ; failures++) {
      try {
        return await request()
      } catch (error) {
        if (failures === retries) throw error
        await Bun.sleep(backoffMs({ firstMs: 500, maxMs: 15_000, factor: 3 }, failures))
      }
    }
  }
  return {
    keyId: files.keyId,
    list: (type) => retried(() => files.list(type)),
    sizeOf: (file) => retried(() => files.sizeOf(file)),
    read: (file, range) => retried(() => files.read(file, range)),
    write: (file, content) => retried(() => files.write(file, content)),
    remove: (file) => retried(() => files.remove(file)),
  }
}
