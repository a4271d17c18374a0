import { defineWarning, type Warning } from '../../../framework/warning.ts'
import { type AddressState, addressReasons, ownerText, placeText } from './shared/address-state.ts'

const maxPlaces = 3

const remedyOf = ({ kind, namespace, name, reason, nodes: [node] = [] }: AddressState): string => {
  if (reason === 'no-network')
    return kind === 'API'
      ? "set --api-address to a free address of the servers' network"
      : "give the pool addresses of the servers' network, or restore their former network; see skein pool list"
  if (reason === 'host-taken') return 'delete the older route, or start its workload; see skein ingress list'
  if (node && (reason === 'unannounced' || reason === 'no-proxy')) return `see skein status --node ${node}`
  if (kind === 'API') return 'see skein node list'
  return `see skein why ${kind.toLowerCase()}/${name} -n ${namespace}`
}

export const addressDown = defineWarning(
  {
    code: 'address-down',
    isForTenants: true,
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['named-node', 'pod-node'],
    plural: 'published addresses do not serve',
    summary:
      "A load balancer address, a host of an Ingress or Gateway, or the API's address has not served for 20 seconds.",
    remedy: 'Run skein why for the Service, Ingress or Gateway.',
  },
  (states: readonly AddressState[]) => {
    const first = states[0]!
    const { kind, namespace, name, address, reason = 'unannounced', nodes, workloads = [], holder, observer } = first
    const places = states.slice(0, maxPlaces).map(placeText).join(', ') + (states.length > maxPlaces ? ' and more' : '')
    return {
      ...(kind === 'API' ? { subject: 'api' } : { object: `${namespace}/${kind.toLowerCase()}/${name}` }),
      text: `${ownerText(first)} does not serve at ${places}, because ${addressReasons[reason]}`,
      remedy: remedyOf(first),
      aboutNodes: nodes ?? [],
      isFirstHand: holder === observer,
      unserved: { address, reason, workloads },
    }
  },
)

/** One warning for each object. */
export const outageWarnings = (outages: readonly AddressState[]): Warning[] =>
  [...Map.groupBy(outages, ownerText).values()].map((states) => addressDown(states))
