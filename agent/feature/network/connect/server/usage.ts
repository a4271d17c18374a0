import type { MetricSample } from '../../../../../api/resource/metrics.ts'
import { OwnerCounts } from '../../../../../mesh/concurrency/owner-counts.ts'
import { counter, gauge } from '../../../../framework/metrics.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { connectLimitReached } from '../protocol/warnings.ts'

/** Connections to pods of other nodes use the 1,024 tunnels of a link, and must leave room for the cluster's own. */
export const limits = {
  sessions: { user: 8, node: 256 },
  connections: { user: 128, node: 512 },
  'DNS queries': { user: 64, node: 256 },
}

type Resource = keyof typeof limits

const warningMs = 600_000

/** What the clients use of this node, within the limits. */
export class Usage {
  readonly refusals = { unauthenticated: 0, forbidden: 0, limit: 0 }
  readonly bytes = { sent: 0, received: 0 }
  readonly #counts = new OwnerCounts()
  #lastLimit: { reason: string; atMs: number } | undefined

  /** Returns the function that releases it, to be called once. Throws at a limit. */
  take(resource: Resource, user: string): () => void {
    const limit = limits[resource]
    const own = `${resource}/${user}`
    if (this.#counts.of(own) >= limit.user) this.#refuse(`${user} has reached the limit of ${limit.user} ${resource}`)
    if (this.#counts.of(resource) >= limit.node)
      this.#refuse(`the node has reached its limit of ${limit.node} ${resource}`)
    const add = (amount: number) => {
      this.#counts.add(own, amount)
      this.#counts.add(resource, amount)
    }
    add(1)
    return () => add(-1)
  }

  warnings(): Warning[] {
    const last = this.#lastLimit
    return last && performance.now() - last.atMs < warningMs ? [connectLimitReached(last.reason)] : []
  }

  metrics(): MetricSample[] {
    return [
      gauge('skein_connect_sessions', 'Sessions of skein connect on this node.', this.#counts.of('sessions')),
      gauge('skein_connect_connections', 'Open TCP connections in those sessions.', this.#counts.of('connections')),
      ...Object.entries(this.refusals).map(([reason, count]) =>
        counter('skein_connect_refusals_total', 'Refused sessions and connections of skein connect.', count, {
          reason,
        }),
      ),
      ...Object.entries(this.bytes).map(([direction, count]) =>
        counter('skein_connect_bytes_total', 'Bytes exchanged with clients of skein connect.', count, { direction }),
      ),
    ]
  }

  #refuse(reason: string): never {
    this.refusals.limit++
    this.#lastLimit = { reason, atMs: performance.now() }
    throw new Error(reason)
  }
}
