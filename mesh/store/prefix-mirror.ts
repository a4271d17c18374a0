import type { Revision, Store, StoreEvent } from './store.ts'
import { StoreError } from './store.ts'

const pauseMs = 100

interface FollowerOptions {
  store: Pick<Store, 'watch'>
  prefix: string
  /** Lists what there is and says of which revision: at first, and when changes were missed. */
  load(): Promise<Revision>
  /** Takes in what has changed since. */
  apply(events: StoreEvent[], revision: Revision): void
  /** A watch or a load has failed; everything is loaded again. */
  failed(error: Error): void
  /** The store is closed, and nothing comes any more. */
  closed?(): void
}

/** Keeps a copy of what lies below a prefix as it changes. */
export class PrefixMirror {
  readonly #options: FollowerOptions
  #watch: { close(): void } | undefined
  #isStopped = false
  #running: Promise<void> = Promise.resolve()

  private constructor(options: FollowerOptions) {
    this.#options = options
  }

  /** Resolves once everything was loaded; rejects when it cannot be. */
  static async start(options: FollowerOptions): Promise<PrefixMirror> {
    const follower = new PrefixMirror(options)
    follower.#running = follower.#run(await options.load())
    return follower
  }

  /** Resolves when nothing more is applied. */
  stop(): Promise<void> {
    this.#isStopped = true
    this.#watch?.close()
    return this.#running
  }

  async #run(loaded: Revision): Promise<void> {
    const { store, prefix, load, apply, failed, closed } = this.#options
    let after: Revision | undefined = loaded
    while (!this.#isStopped) {
      try {
        after ??= await load()
        if (this.#isStopped) return
        const watch = store.watch(prefix, after)
        this.#watch = watch
        for await (const { events, revision } of watch) apply(events, revision)
        if (!this.#isStopped) closed?.()
        return
      } catch (error) {
        if (this.#isStopped) return
        if (error instanceof StoreError && error.code === 'Closed') return closed?.()
        failed(error as Error)
        after = undefined
        await new Promise((resolve) => setTimeout(resolve, pauseMs))
      }
    }
  }
}
