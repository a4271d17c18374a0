import type { AddressState } from './shared/address-state.ts'

function weightOf({ state, holder, observer, reason }: AddressState): number {
  if (state === 'unknown') return reason === 'unobserved' ? 0 : holder === observer ? 2 : 1
  return holder === observer ? 4 : 3
}

const order: AddressState['state'][] = ['down', 'unknown', 'idle', 'serving']

/**
 * The nodes' views as one list, with the outages first. Pure. An address is listed once for each state that equally good
 * observers see: a route at the nodes' addresses can serve in one site and be down in another.
 */
export function bestObservations(views: readonly AddressState[]): AddressState[] {
  const best = [...Map.groupBy(views, ({ id }) => id).values()].flatMap((all) => {
    const top = Math.max(...all.map(weightOf))
    const byState = Map.groupBy(
      all.filter((one) => weightOf(one) === top),
      ({ state }) => state,
    )
    return [...byState.values()].map(([first]) => first!)
  })
  return best.sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state) || a.id.localeCompare(b.id))
}
