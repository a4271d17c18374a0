import type { Revision, Store, StoreEvent } from './store.ts'
import { StoreError } from './store.ts'

const pauseMs = 100

interface PrefixMirrorOptions {
  store: Pick<Store, 'watch'>
  prefix: string
  /** Loads the current contents and returns their revision. Called at the start and after changes were missed. */
  load(): Promise<Revision>
  /** Applies the changes since the last call. */
  apply(events: StoreEvent[], revision: Revision): void
  /** A watch or a load has failed; everything is loaded again. */
  failed(error: Error): void
  /** The store has closed, and no more changes will arrive. */
  closed?(): void
}

/** Keeps a copy of the keys under a prefix up to date by listing and then watching. */
export class PrefixMirror {
  readonly #options: PrefixMirrorOptions
  #watch: { close(): void } | undefined
  #isStopped = false
  #running: Promise<void> = Promise.resolve()

  private constructor(options: PrefixMirrorOptions) {
    this.#options = options
  }

  /** Resolves once everything was loaded; rejects when it cannot be. */
  static async start(options: PrefixMirrorOptions): Promise<PrefixMirror> {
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
