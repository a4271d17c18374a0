import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Destination } from '../destination/destination.ts'
import { followsChange, type StoredSnapshot } from './name.ts'
import { periodic, replaceable } from './retention.ts'

/**
 * Removes old snapshots from one folder or destination, at most one of each kind for each snapshot that was added.
 * A `keep` that is wrong (restored from an older snapshot, or mistyped) therefore cannot wipe them out.
 * A restart forgets what is due, which leaves one snapshot too many.
 */
export class Pruner {
  readonly #where: string
  readonly #log: Logger
  /** Names rather than a count: two nodes that upload the same snapshot to one destination then remove the same old one. */
  readonly #replaced = new Set<string>()

  constructor(where: string, log: Logger) {
    this.#where = where
    this.#log = log
  }

  /** Whether a snapshot was added since the last `prune`. */
  get isDue(): boolean {
    return this.#replaced.size > 0
  }

  /** Notes that one snapshot was added to `before` (newest first), which allows the oldest to go. */
  added(before: readonly StoredSnapshot[], everyMs: number | undefined): void {
    const all = before.filter((snapshot) => !followsChange(snapshot))
    const left = all.filter(({ name }) => !this.#replaced.has(name))
    for (const { name } of replaceable(left, periodic(all, everyMs))) this.#replaced.add(name)
  }

  /** Removes the snapshots in `surplus` that a new one has replaced. */
  async prune(from: Destination, surplus: readonly string[], keep: number): Promise<void> {
    const replaced = surplus.filter((name) => this.#replaced.has(name))
    await this.remove(from, replaced, keep)
    this.#replaced.clear()
  }

  async remove(from: Destination, names: readonly string[], keep: number): Promise<void> {
    for (const name of names) {
      await from.remove(name)
      this.#log.info('old snapshot removed', { name, from: this.#where, keep })
    }
  }
}
