import type { Pod, PodStatus, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { familyOf, parseAddress } from '../address/address.ts'

/** What the worker of this node says of one pod; undefined once it has forgotten it. */
export type PodStatusListener = (pod: Pod, status: PodStatus | undefined) => void

/**
 * This node's pods as its own worker knows them: without a majority nobody can write what became of them, and their
 * services have to follow them all the same.
 */
export class LocalPods {
  /** By uid. */
  readonly #statuses = new Map<string, PodStatus>()
  /** Uids by the addresses that pods have now: after a reboot these are others than the cluster knows. */
  readonly #holders = new Map<string, string>()

  /** Uids and addresses of pods whose services have to look again. */
  tell(pod: Pod, status: PodStatus | undefined): string[] {
    const uid = pod.metadata!.uid!
    const before = this.#statuses.get(uid)
    if (essenceOf(before) === essenceOf(status)) return []
    const [left, held] = [before, status].map((one) => (one === undefined || isOver(one) ? [] : addressesOf(one)))
    for (const address of left!) if (this.#holders.get(address) === uid) this.#holders.delete(address)
    // Pods of the host's network have its address.
    if (!pod.spec?.hostNetwork) for (const address of held!) this.#holders.set(address, uid)
    if (status === undefined) this.#statuses.delete(uid)
    else this.#statuses.set(uid, status)
    return [uid, ...left!, ...held!]
  }

  /** The pod with the addresses that it has now. */
  current(pod: Pod): Pod {
    const status = this.#statuses.get(pod.metadata!.uid!)
    if (status === undefined) return pod
    const { phase, podIP, podIPs } = status
    return { ...pod, status: { ...pod.status, phase, podIP, podIPs } }
  }

  /** A service's slices with this node's pods as they are now. */
  currentSlices(service: Service, slices: EndpointSlice[]): EndpointSlice[] {
    if (this.#statuses.size === 0) return slices
    return slices.map((slice) => {
      const { endpoints = [] } = slice
      const isKnown = ({ targetRef, addresses }: Endpoint) =>
        this.#statuses.has(targetRef?.uid ?? '') || this.#holders.has(addresses[0] ?? '')
      if (!endpoints.some(isKnown)) return slice
      return { ...slice, endpoints: endpoints.flatMap((endpoint) => this.#currentEndpoint(service, slice, endpoint)) }
    })
  }

  #currentEndpoint(service: Service, { addressType }: EndpointSlice, endpoint: Endpoint): Endpoint[] {
    const uid = endpoint.targetRef?.uid
    const status = this.#statuses.get(uid ?? '')
    if (status === undefined) {
      const holder = this.#holders.get(endpoint.addresses[0] ?? '')
      return uid === undefined || holder === undefined || holder === uid ? [endpoint] : []
    }
    const address = addressesOf(status).find((ip) => {
      const parsed = parseAddress(ip)
      return parsed !== undefined && familyOf(parsed) === addressType
    })
    if (address === undefined || isOver(status)) return []
    const serving = isReady(status)
    const terminating = endpoint.conditions?.terminating ?? false
    const ready = (service.spec?.publishNotReadyAddresses ?? false) || (serving && !terminating)
    return [{ ...endpoint, addresses: [address], conditions: { ready, serving, terminating } }]
  }
}

const isOver = ({ phase }: PodStatus): boolean => phase === 'Succeeded' || phase === 'Failed'

const addressesOf = ({ podIP, podIPs }: PodStatus): string[] =>
  (podIPs ?? [{ ip: podIP }]).flatMap(({ ip }) => ip ?? [])

const isReady = ({ conditions }: PodStatus): boolean =>
  conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false

/** What services depend on. */
const essenceOf = (status: PodStatus | undefined): string =>
  status === undefined ? '' : `${status.phase} ${isReady(status)} ${addressesOf(status)}`
