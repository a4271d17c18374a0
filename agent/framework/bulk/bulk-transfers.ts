/**
 * What images, upgrades and backups call before they use the site's uplink. The bandwidth feature supplies the policy. Until it has
 * started, nothing is limited.
 */
import type { PeerKey } from '../../../mesh/link/links.ts'

export type Direction = 'download' | 'upload'

export interface BulkPolicy {
  /** Of a site, by default this node's. */
  isInHours(site?: string): boolean
  /** Whether the site has a download rate. */
  limitsDownloads(): boolean
  /** This node's present share of it in bytes per second, or infinite. */
  downloadRate(): number
  isRemotePeer(peer: PeerKey): boolean
  isRemoteHost(host: string): Promise<boolean>
  /** Yields the content in pieces, each when its turn has come. */
  paced(direction: Direction, content: Uint8Array, peer?: PeerKey): AsyncIterable<Uint8Array>
}

/** Passes chunks on at the allowed rate. The source must respect backpressure. */
export type Pace = (
  direction: Direction,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
) => AsyncIterable<Uint8Array>

export type PaceFor = (host: string) => Pace

export class BulkTransfers {
  policy: BulkPolicy | undefined
  readonly #listeners = new Set<() => void>()

  /** Whether a transfer that nobody is waiting for may use the uplink now. */
  get isInHours(): boolean {
    return this.policy?.isInHours() ?? true
  }

  /** Calls when `isInHours` changes, until the returned function is called. */
  onHoursChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  hoursChanged(): void {
    for (const listener of [...this.#listeners]) listener()
  }

  /** Call it between requests, because no connection survives a pause of hours. Rejects when the signal is aborted. */
  async waitForHours(signal: AbortSignal): Promise<void> {
    while (!this.isInHours) {
      signal.throwIfAborted()
      const { promise, resolve } = Promise.withResolvers<void>()
      const wake = (): void => resolve()
      const unsubscribe = this.onHoursChange(wake)
      signal.addEventListener('abort', wake)
      await promise
      unsubscribe()
      signal.removeEventListener('abort', wake)
    }
  }

  /** The pace for a server outside the cluster, by name or address. A server on the local network is not limited. */
  paceFor(host: string): Pace {
    const { policy } = this
    const isRemote = policy?.isRemoteHost(host)
    return async function* (direction, chunks) {
      if (!policy || !(await isRemote)) return yield* chunks
      for await (const chunk of chunks) yield* policy.paced(direction, chunk)
    }
  }
}
