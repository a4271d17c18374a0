import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import type { AvoidedNodes } from '../address/endpoint-selection.ts'
import type { Frontend } from '../address/frontend.ts'

/** Finds the endpoints whose unanswered flows are stale: their node has fallen silent, or the TCP rules now skip them. */
export class SkippedEndpoints {
  /** By Service and address: whether the endpoint is still in use, for lack of a better one. */
  readonly #byService = new Map<string, Map<string, boolean>>()
  readonly #new = new Set<string>()

  set(key: string, slices: EndpointSlice[], frontends: Frontend[], avoided: AvoidedNodes): void {
    const before = this.#byService.get(key)
    this.#byService.delete(key)
    if (avoided.size === 0) return
    const tcp = frontends.filter(({ protocol }) => protocol === 'tcp')
    const used = new Set(tcp.flatMap(({ endpoints }) => endpoints.map(({ address }) => address)))
    const stale = new Map<string, boolean>()
    for (const { nodeName = '', addresses } of slices.flatMap(({ endpoints }) => endpoints ?? [])) {
      const reason = avoided.get(nodeName)?.reason
      if (reason === undefined) continue
      for (const address of addresses)
        if (reason === 'silent' || !used.has(address)) stale.set(address, used.has(address))
    }
    if (tcp.length === 0 || stale.size === 0) return
    this.#byService.set(key, stale)
    for (const [address, isUsed] of stale) if (before?.get(address) !== isUsed) this.#new.add(address)
  }

  /** The addresses that were found since the last call. */
  takeNew(): string[] {
    const addresses = [...this.#new]
    this.#new.clear()
    return addresses
  }
}
