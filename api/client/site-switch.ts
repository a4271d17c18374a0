import { ApiError } from '../object/api-error.ts'
import { isBranchRevision } from '../object/branch-revision.ts'
import type { KubernetesObject } from '../object/object.ts'
import type { StoredObjects } from '../object/object-check.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import type { Client, ReadOptions, ResourceClient, WatchEvent, WatchOptions } from './client.ts'

/** Returns a client that acts as the user. */
export type ClientFactory = (user: string) => Client

/** Which store a switching client follows. */
export interface BranchState {
  readonly isOnBranch: boolean
  /** Calls the listener after each switch, also from one opening of a branch to the next. Returns a function that unsubscribes. */
  onSwitch(listener: () => void): () => void
}

/**
 * Provides clients that follow main, or the site's branch while one is open.
 *
 * - A switch ends watches with Expired, so that informers list again, and fails requests in flight with ServiceUnavailable.
 * - On a branch, linearizable reads fail as they do without quorum. Callers use them to confirm that data may be removed.
 * - `fenced` clients always use main, because they belong to its leader.
 */
export class SiteSwitch implements BranchState {
  readonly #main: ClientFactory
  readonly #listeners = new Set<() => void>()
  #branch: ClientFactory | undefined
  #branchView: (() => StoredObjects) | undefined

  constructor(main: ClientFactory) {
    this.#main = main
  }

  get isOnBranch(): boolean {
    return this.#branch !== undefined
  }

  /** The objects of the open branch, if `follow` was given them. */
  get branchView(): StoredObjects | undefined {
    return this.#branchView?.()
  }

  onSwitch(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Switches all clients to this branch, or back to main. */
  follow(branch: ClientFactory | undefined, view?: () => StoredObjects): void {
    if (branch === this.#branch) return
    this.#branch = branch
    this.#branchView = view
    for (const listener of [...this.#listeners]) listener()
  }

  readonly client: ClientFactory = (user) => {
    const main = this.#main(user)
    const current = () => this.#branch?.(user) ?? main
    return {
      resource: <T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string) =>
        this.#resource(() => current().resource(ref, namespace)),
      as: this.client,
      fenced: (term) => main.fenced(term),
      dependentsOf: (uid, namespace) => this.#read({}, () => main.dependentsOf(uid, namespace)),
    }
  }

  #resource<T extends KubernetesObject>(current: () => ResourceClient<T>): ResourceClient<T> {
    return {
      get: (name, options) => this.#read(options, () => current().get(name, options)),
      list: (options) => this.#read(options, () => current().list(options)),
      getScale: (name) => this.#read({}, () => current().getScale(name)),
      watch: (options = {}) => this.#watch(current, options),
      create: (...args) => this.#untilSwitch(current().create(...args)),
      update: (...args) => this.#untilSwitch(current().update(...args)),
      updateStatus: (...args) => this.#untilSwitch(current().updateStatus(...args)),
      updateScale: (...args) => this.#untilSwitch(current().updateScale(...args)),
      patch: (...args) => this.#untilSwitch(current().patch(...args)),
      delete: (...args) => this.#untilSwitch(current().delete(...args)),
      createSubresource: (...args) => this.#untilSwitch(current().createSubresource(...args)),
    }
  }

  #read<R>(options: ReadOptions | undefined, read: () => Promise<R>): Promise<R> {
    if (!this.isOnBranch || options?.resourceVersion) return this.#untilSwitch(read())
    return Promise.reject(unavailable('this read needs a quorum, and the site is cut off'))
  }

  /** A response from the former store says nothing about the current one, so the caller never sees it. */
  #untilSwitch<R>(response: Promise<R>): Promise<R> {
    return new Promise((resolve, reject) => {
      const unsubscribe = this.onSwitch(() => reject(unavailable(switched)))
      void response.then(resolve, reject).finally(unsubscribe)
    })
  }

  async *#watch<T extends KubernetesObject>(
    current: () => ResourceClient<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>> {
    const { resourceVersion, signal } = options
    if (signal?.aborted) return
    if (Number(resourceVersion) > 0 && isBranchRevision(resourceVersion) !== this.isOnBranch) throw expired()
    const ending = new AbortController()
    const end = () => ending.abort()
    const unsubscribe = this.onSwitch(end)
    signal?.addEventListener('abort', end)
    try {
      for await (const event of current().watch({ ...options, signal: ending.signal })) {
        if (ending.signal.aborted) break
        yield event
      }
    } finally {
      unsubscribe()
      signal?.removeEventListener('abort', end)
    }
    if (ending.signal.aborted && !signal?.aborted) throw expired()
  }
}

const switched = "this node has switched between main and its site's branch"
const unavailable = (message: string) => new ApiError(503, 'ServiceUnavailable', message)
const expired = () => new ApiError(410, 'Expired', switched)
