import type { Revision } from '../../../mesh/store/store.ts'

/** How far back clients may look. Upstream forgets after five to ten minutes (--etcd-compaction-interval). */
const pastMs = 5 * 60_000
const markEveryMs = 10_000

/**
 * Tracks which revisions are too old for clients to read, however long the store keeps its history. The newest event
 * serves as the current time, because a running cluster writes its liveness record at least every 330 s.
 */
export class CompactionWindow {
  #marks: { revision: Revision; timeMs: number }[] = []
  #revision: Revision = 0

  /** Revisions up to this one count as compacted. */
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
