import type { Revision } from '../../../mesh/store/store.ts'

/** How far back clients may look. Upstream forgets after five to ten minutes (--etcd-compaction-interval). */
const pastMs = 5 * 60_000
const markEveryMs = 10_000

/**
 * Tells which revisions lie further back than clients may look, whatever the store keeps for the history. What counts as
 * now is the newest event: a cluster that lives writes leases every few seconds.
 */
export class CompactionWindow {
  #marks: { revision: Revision; timeMs: number }[] = []
  #revision: Revision = 0

  /** What happened up to this revision is over for clients. */
  get revision(): Revision {
    return this.#revision
  }

  note(revision: Revision, timeMs: number): void {
    const last = this.#marks.at(-1)
    if (!last || timeMs - last.timeMs >= markEveryMs) this.#marks.push({ revision, timeMs })
    while (timeMs - this.#marks[0]!.timeMs > pastMs) this.raise(this.#marks.shift()!.revision)
  }

  raise(revision: Revision): void {
    this.#revision = Math.max(this.#revision, revision)
  }
}
