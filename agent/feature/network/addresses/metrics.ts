import type { MetricSample } from '../../../../api/resource/metrics.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import type { AddressState, AddressStates } from './shared/address-state.ts'

/** The limit of each metric's series. Further ones are summed under `other`. */
export const maxLabelledAddresses = 500

interface Holding {
  site: string
  /** The last known holder, so that a move counts although nobody held the address in between. */
  holder?: string
  moves: number
}

/** This node's view of the published addresses, as metrics. Every node counts the moves that it sees. */
export class AddressMetrics {
  readonly #states: AddressStates
  /** By address. An address keeps its place, so the counters on both sides of the limit only grow. */
  readonly #holdings = new Map<string, Holding>()
  readonly #labelled = new Set<string>()
  #otherMoves = 0

  constructor(states: AddressStates) {
    this.#states = states
    states.onChange(() => this.#noteHolders())
    this.#noteHolders()
  }

  samples(): MetricSample[] {
    const states = this.#states.list()
    const held = new Set(states.flatMap(({ address, holder, observer }) => (holder === observer ? address : [])))
    const samples = [...this.#labelled].flatMap((address) => {
      const { site, moves } = this.#holdings.get(address)!
      return holdingSamples(address, site, Number(held.has(address)), moves)
    })
    const hasOthers = this.#holdings.size > this.#labelled.size
    const others = hasOthers ? holdingSamples('other', '', held.difference(this.#labelled).size, this.#otherMoves) : []
    return [...stateSamples(states), ...samples, ...others]
  }

  #noteHolders(): void {
    const byAddress = Map.groupBy(this.#states.list(), ({ address }) => address)
    for (const address of this.#holdings.keys()) {
      if (byAddress.has(address)) continue
      this.#holdings.delete(address)
      this.#labelled.delete(address)
    }
    for (const [address, states] of byAddress) {
      const holding = this.#holdings.get(address) ?? { site: '', moves: 0 }
      this.#holdings.set(address, holding)
      if (this.#labelled.size < maxLabelledAddresses) this.#labelled.add(address)
      const holder = states.find((one) => one.holder)?.holder ?? holding.holder
      const hasMoved = holding.holder !== undefined && holder !== holding.holder
      if (hasMoved && this.#labelled.has(address)) holding.moves++
      else if (hasMoved) this.#otherMoves++
      holding.holder = holder
      holding.site = states[0]!.site ?? ''
    }
  }
}

function holdingSamples(address: string, site: string, held: number, moves: number): MetricSample[] {
  return [
    gauge('skein_address_held', 'Whether this node answers at an address.', held, { address, site }),
    counter('skein_address_moves_total', 'Changes of holder that this node has seen.', moves, { address, site }),
  ]
}

function stateSamples(states: readonly AddressState[]): MetricSample[] {
  const sorted = states.toSorted((one, other) => (one.id < other.id ? -1 : 1))
  const labelsOf = ({ kind, namespace, name, host = '', address, site = '', state }: AddressState, index: number) =>
    index < maxLabelledAddresses
      ? { kind, namespace, name, host, address, site, state }
      : { kind: 'other', namespace: '', name: '', host: '', address: '', site: '', state }
  return [...Map.groupBy(sorted.map(labelsOf), (labels) => JSON.stringify(labels)).values()].map((same) => {
    const { kind, namespace, name, host, address, site, state } = same[0]!
    const help = 'A published address in the state that this node observes: serving, down, idle or unknown.'
    return gauge('skein_address_state', help, same.length, { kind, namespace, name, host, address, site, state })
  })
}
