import type { Pod, PodStatus, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import { hintsOf } from '../../../api/schema/service/topology-hints.ts'
import { familyOf, parseAddress } from '../address/address.ts'
import type { ReportedPod } from './pod-reports.ts'

/** Receives a pod's status from this node's worker, and undefined once the worker has forgotten the pod. */
export type PodStatusListener = (pod: Pod, status: PodStatus | undefined) => void

/** More than the pods of a node. Beyond this, the oldest are forgotten. */
const maxFormerAddresses = 512

/**
 * The status of this node's pods as the local worker reports it. Without a quorum the status cannot be written to the
 * API, but Services must still follow the pods.
 */
export class LocalPods {
  /** By uid. */
  readonly #statuses = new Map<string, PodStatus>()
  /** Pod uids by current address. After a reboot these addresses differ from those in the API. */
  readonly #holders = new Map<string, string>()
  /** Addresses that pods have had since the agent started, up to `maxFormerAddresses`. */
  readonly #former = new Set<string>()

  /** Another node's pods, as that node has reported them. */
  static fromReport(report: readonly ReportedPod[]): LocalPods {
    const pods = new LocalPods()
    for (const [uid, podIP, isReady, hostNetwork, second] of report) {
      const podIPs = [podIP, second].flatMap((ip) => (ip ? { ip } : []))
      const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }]
      pods.tell({ metadata: { uid }, spec: { containers: [], hostNetwork } }, { podIPs, conditions })
    }
    return pods
  }

  report(): ReportedPod[] {
    return [...this.#statuses].map(([uid, status]) => {
      const [address = '', second] = isOver(status) ? [] : addressesOf(status)
      const pod: ReportedPod = [uid, address, isReady(status), this.#holders.get(address) !== uid]
      if (second) pod.push(second)
      return pod
    })
  }

  /** Records a status. Returns the pod uids and addresses whose Services must be recomputed. */
  tell(pod: Pod, status: PodStatus | undefined): string[] {
    const uid = pod.metadata!.uid!
    const before = this.#statuses.get(uid)
    if (essenceOf(before) === essenceOf(status)) return []
    const [left, held] = [before, status].map((one) => (one === undefined || isOver(one) ? [] : addressesOf(one)))
    for (const address of left!) if (this.#holders.get(address) === uid) this.#holders.delete(address)
    // A hostNetwork pod has the host's address.
    if (!pod.spec?.hostNetwork) for (const address of held!) this.#holders.set(address, uid)
    if (!pod.spec?.hostNetwork) for (const address of left!) this.#remember(address)
    if (status === undefined) this.#statuses.delete(uid)
    else this.#statuses.set(uid, status)
    return [uid, ...left!, ...held!]
  }

  /** Undefined for a pod that the worker has not reported. */
  readinessOf(uid: string): boolean | undefined {
    const status = this.#statuses.get(uid)
    return status && isReady(status)
  }

  /** The addresses of pods that have ended, unless another pod has them now. */
  vacantAddresses(): string[] {
    const held = new Set(this.#statuses.values().flatMap((status) => (isOver(status) ? [] : addressesOf(status))))
    return [...this.#former.difference(held)]
  }

  #remember(address: string): void {
    this.#former.delete(address)
    this.#former.add(address)
    if (this.#former.size > maxFormerAddresses) this.#former.delete(this.#former.values().next().value!)
  }

  /** The pod with the addresses that it has now. */
  current(pod: Pod): Pod {
    const status = this.#statuses.get(pod.metadata!.uid!)
    if (status === undefined) return pod
    const { phase, podIP, podIPs } = status
    return { ...pod, status: { ...pod.status, phase, podIP, podIPs } }
  }

  /** A service's slices with these pods as they are now. With `onlyOn`, endpoints on other nodes stay as they are. */
  currentSlices(service: Service, slices: EndpointSlice[], onlyOn?: string): EndpointSlice[] {
    if (this.#statuses.size === 0) return slices
    return slices.map((slice) => {
      const { endpoints = [] } = slice
      const isKnown = ({ targetRef, addresses }: Endpoint) =>
        this.#statuses.has(targetRef?.uid ?? '') || this.#holders.has(addresses[0] ?? '')
      if (!endpoints.some(isKnown)) return slice
      const current = (endpoint: Endpoint) =>
        onlyOn === undefined || endpoint.nodeName === onlyOn
          ? this.#currentEndpoint(service, slice, endpoint)
          : endpoint
      return { ...slice, endpoints: endpoints.flatMap(current) }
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
    // The controller gives hints only to ready endpoints, and one ready endpoint without hints disables all of them.
    const hints = endpoint.hints ?? hintsOf(service, endpoint.nodeName, endpoint.zone)
    return [{ ...endpoint, addresses: [address], conditions: { ready, serving, terminating }, hints }]
  }
}

const isOver = ({ phase }: PodStatus): boolean => phase === 'Succeeded' || phase === 'Failed'

const addressesOf = ({ podIP, podIPs }: PodStatus): string[] =>
  (podIPs ?? [{ ip: podIP }]).flatMap(({ ip }) => ip ?? [])

const isReady = ({ conditions }: PodStatus): boolean =>
  conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false

/** The parts of a status that Services depend on. */
const essenceOf = (status: PodStatus | undefined): string =>
  status === undefined ? '' : `${status.phase} ${isReady(status)} ${addressesOf(status)}`
