import type { ApiServer } from '../../../../../api/server/server.ts'

type Server = Pick<ApiServer, 'listen'>

const retryMs = 10_000

/**
 * The listeners of the kubectl context `site`. They belong to the server of main or to that of the open branch. A change closes their
 * connections, so that no connection sees both stores.
 */
export class SitePort {
  readonly #hosts: readonly string[]
  readonly #port: number
  /** Closes the listener, by host. */
  readonly #open = new Map<string, () => void>()
  #server: Server | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(hosts: readonly string[], port: number) {
    this.#hosts = [...new Set(hosts)]
    this.#port = port
  }

  /** The hosts on which the port could not be opened. They are retried. */
  get failedHosts(): string[] {
    return this.#server === undefined ? [] : this.#hosts.filter((host) => !this.#open.has(host))
  }

  /** Hands the port to this server, or closes it. Never throws. */
  serve(server: Server | undefined): void {
    clearTimeout(this.#timer)
    if (server !== this.#server) {
      for (const close of this.#open.values()) close()
      this.#open.clear()
      this.#server = server
    }
    for (const host of this.failedHosts) {
      try {
        this.#open.set(host, server!.listen({ host, port: this.#port }))
      } catch {
        // Reported through `failedHosts`.
      }
    }
    if (this.failedHosts.length > 0) this.#timer = setTimeout(() => this.serve(server), retryMs)
  }
}
