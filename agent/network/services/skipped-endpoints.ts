import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import type { AvoidedNodes } from '../address/endpoint-selection.ts'
import type { Frontend } from '../address/frontend.ts'

/** Tracks the ready endpoints on avoided nodes that the TCP rules leave out. */
export class SkippedEndpoints {
  readonly #byService = new Map<string, Set<string>>()
  readonly #new = new Set<string>()

  set(key: string, slices: EndpointSlice[], frontends: Frontend[], avoided: AvoidedNodes): void {
    const before = this.#byService.get(key)
    this.#byService.delete(key)
    if (avoided.size === 0) return
    const tcp = frontends.filter(({ protocol }) => protocol === 'tcp')
    const used = new Set(tcp.flatMap(({ endpoints }) => endpoints.map(({ address }) => address)))
    const onAvoided = slices
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ nodeName = '', conditions }) => avoided.has(nodeName) && conditions?.ready !== false)
    const skipped = new Set(onAvoided.flatMap(({ addresses }) => addresses)).difference(used)
    if (used.size === 0 || skipped.size === 0) return
    this.#byService.set(key, skipped)
    for (const address of skipped) if (!before?.has(address)) this.#new.add(address)
  }

  /** The addresses that have been left out since the last call. */
  takeNew(): string[] {
    const addresses = [...this.#new]
    this.#new.clear()
    return addresses
  }
}
