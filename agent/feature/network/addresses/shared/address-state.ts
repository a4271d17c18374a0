/** What one node observes of a published address. Sent between nodes and printed as JSON: fields are only added. */
export interface AddressState {
  /** The same on all nodes that observe this address, and for as long as it is published. */
  id: string
  /** `Service`, `Ingress`, `IngressRoute`, `Gateway`, or `API` for the API's shared address. */
  kind: string
  /** Both are empty for the API. */
  namespace: string
  name: string
  /** The host name of a route. Absent if it matches every host. */
  host?: string
  /** From a pool. Without a pool it is the observer's own address, which is then not a part of `id`. */
  address: string
  /** The observer's site. Sites with the same subnet may each announce the address. */
  site?: string
  /**
   * `idle`: it does not serve, and is not expected to, because it is scaled to zero or has not started yet.
   * `unknown`: this node cannot tell, although another node may.
   */
  state: 'serving' | 'down' | 'idle' | 'unknown'
  /** Absent while it serves. */
  reason?: AddressReason
  /** The node that answers at the address. If that is the observer, its state outweighs those of other nodes. */
  holder?: string
  /** While it does not serve: the nodes of its pods, or those that should announce it. */
  nodes?: string[]
  /** While it lacks a pod: its workloads, as `NAMESPACE/deployment/NAME`. Edge nodes do not know them. */
  workloads?: string[]
  /** In place of `workloads` on an edge node: the keys of the Services that lack a pod. */
  backends?: string[]
  /** Its object, namespace or workloads have opted out of alerts. */
  isMuted?: boolean
  observer: string
  /** When `state` began, in cluster time. An outage that was `unknown` at first is dated back to that moment. */
  sinceMs: number
}

export const addressReasons = {
  'no-network': 'no server is on its network',
  unannounced: 'no server announces it',
  'no-proxy': 'no ingress proxy answers for it',
  'no-port': 'its Service does not have the port that it names',
  'host-taken': 'its host name belongs to an older route that has no pods',
  'no-ready-pod': 'it has no ready pod',
  'pods-unreachable': 'the servers of its pods do not respond',
  'outdated-rules': "the server's forwarding rules are out of date",
  'scaled-to-zero': 'no workload is meant to serve it',
  starting: 'it has not started yet',
  unobserved: 'no server has observed it',
} as const

export type AddressReason = keyof typeof addressReasons

/** This node's view. It sends nothing, needs no quorum, and also exists on edge nodes. */
export interface AddressStates {
  /** The addresses that clients can use in this node's site. */
  list(): readonly AddressState[]
  /** Calls the listener within about 3 s of a change of `list`. Returns the function that unsubscribes. */
  onChange(listener: () => void): () => void
}

/** Such as `down: no server announces it`. A later release may send a reason that this one lacks. */
export function addressStateText({ state, reason }: Pick<AddressState, 'state' | 'reason'>): string {
  return reason ? `${state}: ${addressReasons[reason] ?? reason}` : state
}

/** Such as `the Ingress shop/web`. */
export const ownerText = ({ kind, namespace, name }: AddressState): string =>
  kind === 'API' ? 'the API' : `the ${kind} ${namespace}/${name}`

/** Such as `shop.example (192.168.1.240)`. */
export const placeText = ({ host, address }: AddressState): string => (host ? `${host} (${address})` : address)
