import { podNetworkOptions } from './host-setup.ts'
import { preparePodNetwork } from './pod-network/pod-network.ts'

type Options = Parameters<typeof podNetworkOptions>[0]

/**
 * The node's own address in the cluster. A host whose networks overlap the cluster's ranges cannot have it, and the API must run anyway.
 * Listeners on this address therefore open only once it is assigned.
 */
export class OverlayAddress {
  readonly #options: Options
  readonly #waiting: (() => unknown)[] = []
  #isAssigned = false

  constructor(options: Options) {
    this.#options = options
  }

  /** Prepares the host for pods, and opens the waiting listeners. Safe to repeat. Rejects with what is wrong and what to do. */
  async assign(): Promise<void> {
    if (!this.#isAssigned) preparePodNetwork(podNetworkOptions(this.#options))
    this.#isAssigned = true
    for (; this.#waiting.length > 0; this.#waiting.shift()) await this.#waiting[0]!()
  }

  /** Calls `listen` now if the host has the address. Otherwise `assign` calls it, and this resolves at once. */
  async whenAssigned(listen: () => unknown): Promise<void> {
    if (this.#isAssigned) await listen()
    else this.#waiting.push(listen)
  }
}
