import type { Pod, PodStatus } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import type { Surroundings } from '../address/endpoint-selection.ts'
import type { ClusterView } from './cluster-view.ts'
import { LocalPods } from './local-pods.ts'
import type { PodReports, ReportedPod } from './pod-reports.ts'

type View = Pick<ClusterView, 'service' | 'slices' | 'servicesOf' | 'servicesOn'>

/** The readiness of this site's pods, as their nodes report it even without quorum. */
export type SitePods = Pick<SiteEndpoints, 'podReadiness' | 'podListeners'>

/** Changes within this time go into one report. */
const reportDelayMs = 100

/** The Services' endpoints, corrected by what this node's worker and the other nodes of the site say about their pods. */
export class SiteEndpoints {
  readonly ownPods = new LocalPods()
  surroundings: Surroundings = { avoided: new Map(), siteNodes: new Set() }
  /** Called with the node whose pods or reachability have changed, or without one for this node. */
  readonly podListeners = new Set<(node?: string) => void>()
  readonly #reports: PodReports | undefined
  readonly #serviceChanged: (key: string) => void
  readonly #neighbours = new Map<string, LocalPods>()
  #view: View | undefined
  #isStopped = false
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(reports: PodReports | undefined, serviceChanged: (key: string) => void) {
    this.#reports = reports
    this.#serviceChanged = serviceChanged
  }

  start(view: View): void {
    this.#view = view
    if (this.#reports) this.#reports.changed = (name) => this.#nodeChanged(name)
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#reports?.stop()
  }

  slices(key: string): EndpointSlice[] {
    const service = this.#view?.service(key)
    if (service === undefined) return []
    const corrected = this.#view!.slices(key).flatMap((slice) => {
      let slices = [slice]
      for (const name of new Set(slice.endpoints?.map(({ nodeName = '' }) => nodeName)))
        slices = this.#neighbours.get(name)?.currentSlices(service, slices, name) ?? slices
      return slices
    })
    return this.ownPods.currentSlices(service, corrected)
  }

  /** What a node of this site has reported about its pod. Without a node, what this node's worker has. */
  podReadiness(node: string | undefined, uid: string): boolean | undefined {
    return (node === undefined ? this.ownPods : this.#neighbours.get(node))?.readinessOf(uid)
  }

  /** Takes a status from this node's worker. Returns true if it differs in a way that concerns the network. */
  podChanged(pod: Pod, status: PodStatus | undefined): boolean {
    const touched = this.ownPods.tell(pod, status)
    for (const key of this.#view?.servicesOf(touched) ?? []) {
      this.#serviceChanged(key)
      this.reportSoon()
    }
    if (touched.length > 0) for (const changed of this.podListeners) changed()
    return touched.length > 0
  }

  setSurroundings(surroundings: Surroundings): void {
    const before = this.surroundings
    if (surroundings === before || this.#view === undefined) return
    this.surroundings = surroundings
    const { avoided, siteNodes } = surroundings
    for (const name of new Set([...before.avoided.keys(), ...avoided.keys()])) {
      if (!Bun.deepEquals(before.avoided.get(name), avoided.get(name))) this.#nodeChanged(name)
      if (!avoided.has(name)) this.#reports?.repeat(name)
    }
    const moved = siteNodes.symmetricDifference(before.siteNodes)
    for (const name of moved) this.#nodeChanged(name)
    if (moved.size > 0) this.reportSoon()
  }

  /** Call this when EndpointSlices have changed, since only pods that concern a Service are reported. */
  reportSoon(): void {
    if (this.#view === undefined || this.#isStopped) return
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      const isEndpoint = ([uid, address]: ReportedPod) => this.#view!.servicesOf([uid, address]).size > 0
      this.#reports?.publish(this.ownPods.report().filter(isEndpoint), this.surroundings.siteNodes)
    }, reportDelayMs)
  }

  #nodeChanged(name: string): void {
    const { avoided, siteNodes } = this.surroundings
    // A dead node cannot withdraw its report.
    const isCurrent = siteNodes.has(name) && !avoided.get(name)?.isLasting
    const report = isCurrent ? this.#reports?.received.get(name) : undefined
    if (report === undefined) this.#neighbours.delete(name)
    else this.#neighbours.set(name, LocalPods.fromReport(report))
    for (const key of this.#view?.servicesOn(name) ?? []) this.#serviceChanged(key)
    for (const changed of this.podListeners) changed(name)
  }
}
