import { within } from '../clock/deadline.ts'
import { Signal } from '../concurrency/signal.ts'
import type { BranchStore } from './branch-store.ts'
import type { BranchOptions, BranchStatus, Opening } from './options.ts'

const hookTimeoutMs = 60_000

/** The node's phase, and the calls of its hooks in the promised order. */
export class Lifecycle {
  phase: BranchStatus['phase'] = 'main'
  sinceMs: number
  /** The primary is the first. */
  members: readonly string[] = []
  lastError: string | undefined
  readonly switched = new Signal()
  readonly #options: BranchOptions
  #current: { opening: Opening & { members: readonly string[] }; ending: AbortController } | undefined
  /** The store that the node was last given. */
  #store: BranchStore | undefined
  #calls: Promise<void> = Promise.resolve()

  constructor(options: BranchOptions) {
    this.#options = options
    this.sinceMs = options.clock.nowMs()
  }

  get hasStore(): boolean {
    return this.phase === 'main' || this.#store !== undefined
  }

  /** The node is neither on main nor in an opening. */
  detach(): void {
    if (this.phase === 'main') this.sinceMs = this.#options.clock.nowMs()
    this.phase = 'opening'
    this.members = []
  }

  /** Does not wait for the hook, which may itself wait for writes to the store. */
  open(id: string, store: BranchStore, members: readonly string[], failed: (error: Error) => void): void {
    const { self, hooks, logger } = this.#options
    const ending = new AbortController()
    const { signal } = ending
    const primary = members[0]!
    const disksOf = store.disksOf.bind(store)
    const opening = { id, store, primary, isPrimary: primary === self.key, members, signal, disksOf }
    this.#current = { opening, ending }
    this.phase = 'open'
    this.members = members
    logger.info("the site's branch is open", { id, isPrimary: opening.isPrimary, members: members.length })
    const switchOver = async (): Promise<void> => {
      await hooks.opened(opening)
      this.#replaceStore(store)
    }
    this.#call('opened', switchOver, (error) => {
      if (!signal.aborted) failed(error)
    })
  }

  setMembers(members: readonly string[]): void {
    if (!this.#current) return
    const { opening } = this.#current
    this.members = members
    opening.members = members
    this.#options.logger.info("the members of the site's branch have changed", { members: members.length })
    this.#call('membersChanged', () => this.#options.hooks.membersChanged?.(opening))
  }

  /** Resolves when the node's controllers have stopped. May be repeated. */
  end(): Promise<void> {
    const current = this.#current
    this.#current = undefined
    current?.ending.abort()
    if (current) this.#call('ending', () => this.#options.hooks.ending(current.opening))
    return this.#calls
  }

  async returnToMain(): Promise<void> {
    const { hooks, clock, logger } = this.#options
    this.lastError = undefined
    this.#call('closed', () => hooks.closed())
    await this.#calls
    this.phase = 'main'
    this.sinceMs = clock.nowMs()
    this.members = []
    this.#replaceStore(undefined)
    logger.info("the site's branch is merged")
  }

  report(what: string, error: Error): void {
    this.lastError = `${what}: ${error.message}`
    this.#options.logger.warn(what, { error: error.message })
  }

  stop(): void {
    this.#replaceStore(undefined)
  }

  #replaceStore(store: BranchStore | undefined): void {
    void this.#store?.close()
    this.#store = store
    this.switched.notify()
  }

  #call(name: string, hook: () => Promise<void> | void, failed?: (error: Error) => void): void {
    this.#calls = this.#calls
      .then(() => within(hookTimeoutMs, Promise.resolve(hook()), () => new Error(`the step "${name}" timed out`)))
      .catch(failed ?? ((error: Error) => this.report('this node did not follow a change of the branch', error)))
  }
}
