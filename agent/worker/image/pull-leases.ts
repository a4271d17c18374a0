import { createHash } from 'node:crypto'
import { Code } from '@connectrpc/connect'
import { containerdHeaders, isCode, type RuntimeConnection } from '../runtime/connection.ts'

const prefix = 'skein-pull-'
const lifetimeMs = 7 * 24 * 3600_000
/** Beyond this number, the oldest interrupted pulls lose their data. */
const maxInterrupted = 16
const call = { headers: containerdHeaders, timeoutMs: 30_000 }

/**
 * Makes pulls resumable. containerd deletes the layers and partial downloads of a failed pull together with its lease.
 * A pull therefore runs under a lease named after the image, which stays until the pull succeeds, or for a week.
 */
export class PullLeases {
  readonly #leases: RuntimeConnection['leases']
  /** One lease ID for each running pull. */
  readonly #active: string[] = []
  /** A lease must not be deleted between its creation and the start of the pull. */
  #deletions: Promise<void> = Promise.resolve()

  constructor({ leases }: RuntimeConnection) {
    this.#leases = leases
  }

  /** `pull` must send the given headers. They are empty if the runtime has no leases. */
  async run<T>(image: string, pull: (headers: Record<string, string>) => Promise<T>): Promise<T> {
    const id = prefix + createHash('sha256').update(image).digest('hex').slice(0, 32)
    this.#active.push(id)
    await this.#deletions
    // containerd compares this with the machine's clock, not with cluster time.
    const labels = { 'containerd.io/gc.expire': new Date(Date.now() + lifetimeMs).toISOString() }
    const isLeased = await this.#leases.create({ id, labels }, call).then(
      () => true,
      (error: unknown) => isCode(error, Code.AlreadyExists),
    )
    let isComplete = false
    try {
      const result = await pull(isLeased ? { 'containerd-lease': id } : {})
      isComplete = true
      return result
    } finally {
      this.#active.splice(this.#active.indexOf(id), 1)
      if (isLeased)
        await this.#delete(async () => (isComplete || (await this.#isEmpty(id)) ? [id] : this.#oldest(maxInterrupted)))
    }
  }

  /** Frees the disk space of all interrupted pulls. */
  discard(): Promise<void> {
    return this.#delete(() => this.#oldest(0), true)
  }

  async #isEmpty(id: string): Promise<boolean> {
    return (await this.#leases.listResources({ id }, call)).resources.length === 0
  }

  async #oldest(keptCount: number): Promise<string[]> {
    const { leases } = await this.#leases.list({}, call)
    return leases
      .filter(({ id }) => id.startsWith(prefix))
      .sort((a, b) => Number(b.createdAt!.seconds - a.createdAt!.seconds))
      .slice(keptCount)
      .map(({ id }) => id)
  }

  #delete(select: () => Promise<string[]>, sync = false): Promise<void> {
    this.#deletions = this.#deletions
      .then(async () => {
        for (const id of await select()) if (!this.#active.includes(id)) await this.#leases.delete({ id, sync }, call)
      })
      // A lease that cannot be deleted now expires later.
      .catch(() => {})
    return this.#deletions
  }
}
