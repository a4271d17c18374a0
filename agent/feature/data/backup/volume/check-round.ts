import { isScheduled } from '../shared/volume.ts'
import type { BackupContext } from './context.ts'
import { claimOf } from './model/backup.ts'
import { canWork, checkerOf } from './model/placement.ts'
import { nodeFacts } from './node-facts.ts'
import type { LazyEngine } from './rounds.ts'
import type { LocalStore } from './store/local-store.ts'

const intervalMs = 24 * 3600_000

/** Checks the repositories in this node's destinations, including those that get no new backups. */
export class CheckRound {
  /** The reasons why the last round could not check a PVC's backups. */
  readonly failures = new Map<string, string>()
  #lastMs: number | undefined

  constructor(
    private readonly context: BackupContext,
    private readonly engine: LazyEngine,
  ) {}

  async run(): Promise<number | undefined> {
    const { snapshots, settings, volumes, clock, isInHours, nodeName } = this.context
    const isInUse = settings().enabled || volumes().some(({ lastBackupMs }) => lastBackupMs)
    if (snapshots.destinations.every(({ isReadOnly }) => isReadOnly) || !isInUse) return undefined
    const { stores, passwords, backups } = await this.engine.open()
    // Another node with the same destination may have repaired it.
    for (const store of stores.own) for (const repository of store.damaged.keys()) await store.health(repository)
    const startMs = clock.nowMs()
    const sinceMs = Math.abs(startMs - (this.#lastMs ?? Number.POSITIVE_INFINITY))
    if (sinceMs < intervalMs) return intervalMs - sinceMs
    if (!isInHours()) return undefined
    this.failures.clear()
    const nodes = await nodeFacts(this.context)
    for (const store of stores.own.filter(({ name }) => (checkerOf(nodes, name) ?? nodeName) === nodeName)) {
      // Backups report a destination that is unreachable.
      for (const repository of await store.repositories().catch(() => [])) {
        if (!isInHours()) return undefined
        if (passwords.opens(repository)) await this.#check(store, repository)
      }
    }
    const first = nodes.find((node) => canWork(node) && node.destinations.length > 0)
    if (first?.name === nodeName)
      for (const volume of volumes()) if (isScheduled(volume, settings().enabled)) await backups.findMissing(volume)
    this.#lastMs = startMs
    return intervalMs
  }

  async #check(store: LocalStore, repository: string): Promise<void> {
    await store.checkIfDue(repository).catch(({ message }: Error) => {
      this.context.signal.throwIfAborted()
      this.failures.set(claimOf(repository), `${store.name}: its weekly check did not finish: ${message}`)
    })
  }
}
