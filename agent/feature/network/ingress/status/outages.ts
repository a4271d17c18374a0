import { type AddressState, addressReasons, placeText } from '../../addresses/index.ts'
import type { Overview } from '../shared/overview.ts'

/** Adds the hosts that are observed to be down. The overview already names each Service that lacks a ready endpoint or a port, and each host conflict. */
export function withOutages(routes: readonly Overview[], states: readonly AddressState[]): Overview[] {
  const outages = Map.groupBy(
    states.filter(
      ({ state, reason }) => state === 'down' && !['no-ready-pod', 'no-port', 'host-taken'].includes(reason!),
    ),
    ({ kind, namespace, name }) => `${kind} ${namespace}/${name}`,
  )
  return routes.map((route) => {
    const own = outages.get(`${route.kind} ${route.name}`) ?? []
    const lines = own.map((one) => `${placeText(one)} does not serve: ${addressReasons[one.reason ?? 'unannounced']}`)
    return { ...route, problems: [...route.problems, ...lines] }
  })
}
