import type HyperDHT from 'hyperdht'
import { onResponse, setRequestTimeout } from '../internals/dht-rpc.ts'

/** dht-rpc's fixed timeout for each attempt. */
const minTimeoutMs = 1000
const maxTimeoutMs = 3000
/** A response that needed a retransmission counts as slow too, so it must be forgotten soon. */
const halfLifeMs = 5000

/**
 * Lengthens the timeout of a node's requests while responses are slow. With a fixed second, an overloaded rendezvous gets
 * every request four times, and hole punching, which pings without retries, fails and starts again.
 */
export class RequestTimeout {
  #slowestMs = 0
  #sampledAtMs = 0

  constructor(node: HyperDHT) {
    onResponse(node, (response) => {
      // dht-rpc measures with the wall clock, which may jump.
      this.#slowestMs = Math.max(this.slowestMs, Math.min(response.rtt, 2 * maxTimeoutMs))
      this.#sampledAtMs = performance.now()
    })
    setRequestTimeout(node, () => Math.max(minTimeoutMs, Math.min(this.slowestMs * 2, maxTimeoutMs)))
  }

  /** The slowest recent response. */
  get slowestMs(): number {
    return this.#slowestMs / 2 ** ((performance.now() - this.#sampledAtMs) / halfLifeMs)
  }
}
