import type { Client } from '../../../../../api/client/client.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { backoffMs } from '../../../../../mesh/clock/backoff.ts'
import type { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { keySetWithId } from '../../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { Peers } from '../../../../framework/peer-rpc.ts'
import { type LocatedBackup, newestFirst, splitKeyId } from '../model/backup.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import type { Restic } from '../restic/restic.ts'
import { listBackups } from '../restic/snapshots.ts'
import { announcedStores } from './announcement.ts'
import type { LocalStore } from './local-store.ts'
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
  liveKeyring: LiveKeyring
}

export interface FoundBackups {
  backups: (LocatedBackup & { files: RepositoryFiles })[]
  problems: string[]
}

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
  async find(claim: string, only?: string): Promise<FoundBackups> {
    const backups: FoundBackups['backups'] = []
    const unreadable = new Set<string>()
    const problems = await this.visit(async (store) => {
      const found: typeof backups = []
      for (const repository of await store.repositories(claim)) {
        const { volume, keyId } = splitKeyId(repository)
        if (only !== undefined && volume !== splitKeyId(only).volume) continue
        if (keySetWithId(this.#options.liveKeyring.current, keyId) === undefined) {
          unreadable.add(`${store.name}: ${repository} is encrypted with keys from a rotation that this cluster lacks`)
          continue
        }
        const place = { repository, destination: store.name, files: withRetries(store.files(repository)) }
        for (const backup of await listBackups(this.#options.restic, place.files)) found.push({ ...backup, ...place })
      }
      backups.push(...found)
    })
    return { backups: newestFirst(backups), problems: [...problems, ...unreadable] }
  }
}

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
