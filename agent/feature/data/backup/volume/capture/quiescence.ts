import { freeze, type Thaw } from '../../../../../worker/pod-freeze.ts'
import type { VolumeUser } from '../../../../../worker/volume-users.ts'
import type { Consistency } from '../model/backup.ts'
import { type Hook, type PodPolicy, podPolicy } from '../model/pod-policy.ts'
import { type Exec, type PodHook, recordRelease, release, releaseFileIn, runHook } from './hooks.ts'

type User = VolumeUser & PodPolicy

/** Keeps the pods of a volume quiet for one pass of restic, by their commands and by a freeze, and judges the result. */
export class Quiescence {
  /** Stays `inconsistent` unless a freeze has held from `freeze` to `thaw`. */
  achieved: Consistency = 'inconsistent'
  frozenMs = 0
  /** Of the post-backup commands. */
  problem: string | undefined
  readonly #options: { exec: Exec; releaseFile: string }
  readonly #usersNow: () => VolumeUser[]
  readonly #users: User[]
  readonly #frozen: User[]
  #freezing: Promise<Thaw> | undefined
  #thawing: Promise<void> | undefined

  /** Throws if a pod's annotations are invalid. */
  constructor({ exec, directory }: { exec: Exec; directory: string }, usersNow: () => VolumeUser[]) {
    this.#options = { exec, releaseFile: releaseFileIn(directory) }
    this.#usersNow = usersNow
    this.#users = usersNow().map((user) => ({ ...user, ...podPolicy(user.pod) }))
    this.#frozen = this.#users.filter(({ isWriter, freezeMs }) => isWriter && freezeMs > 0)
  }

  get disturbsPods(): boolean {
    return this.#frozen.length > 0 || this.#hooks('pre').length > 0
  }

  get expected(): Consistency {
    return this.#users.some(({ isWriter, freezeMs }) => isWriter && freezeMs === 0) ? 'unfrozen' : 'consistent'
  }

  /** The post-backup commands also run if a pre-backup command or the work fails. */
  async withHooks<T>(work: () => Promise<T>): Promise<T> {
    const { exec, releaseFile } = this.#options
    const pending = { freezers: this.#frozen.map(({ freezer }) => freezer), hooks: this.#hooks('post') }
    await recordRelease(releaseFile, pending)
    try {
      // Concurrently, so that more pods do not make the turn longer.
      const problem = (await Promise.all(this.#hooks('pre').map((hook) => runHook(exec, hook)))).find(Boolean)
      if (problem) throw new Error(problem)
      return await work()
    } finally {
      await this.thaw().finally(async () => {
        this.problem = (await release(releaseFile, exec, pending))[0]
      })
    }
  }

  /** Freezes at most once, and never after `thaw`. */
  async freeze(): Promise<void> {
    if (this.#thawing) return
    this.#freezing ??= freeze(this.#frozen, Math.min(...this.#frozen.map(({ freezeMs }) => freezeMs)))
    await this.#freezing
  }

  thaw(): Promise<void> {
    this.#thawing ??= this.#thawOnce()
    return this.#thawing
  }

  async #thawOnce(): Promise<void> {
    if (!this.#freezing) return
    const known = new Set(this.#users.map(({ freezer }) => freezer))
    const hasNewWriter = this.#usersNow().some(({ isWriter, freezer }) => isWriter && !known.has(freezer))
    const { hasHeld, frozenMs } = await (await this.#freezing)()
    this.frozenMs = frozenMs
    if (hasHeld && !hasNewWriter) this.achieved = this.expected
  }

  #hooks(phase: Hook['phase']): PodHook[] {
    return this.#users.flatMap(({ pod, running, [phase]: hook }) => {
      const { namespace = '', name = '', uid = '' } = pod.metadata ?? {}
      return hook && running.length > 0
        ? { ...hook, pod: { namespace, name, uid, nodeName: pod.spec?.nodeName ?? '' } }
        : []
    })
  }
}
