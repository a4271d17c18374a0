import type { SiteSwitch } from '../../../../api/client/site-switch.ts'
import { siteOf, verdictOf } from '../../../../api/object/site.ts'
import { msUntilNextSweep } from '../../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { unreachableSince } from '../../../network/address/given-up-pods.ts'
import type { SitePods } from '../../../network/cluster-state/site-endpoints.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { AddressStates } from '../../network/addresses/index.ts'
import { AddressObserver } from './addresses.ts'
import { observerId } from './record.ts'
import type { RecordFile } from './record-file.ts'
import { type Neighbour, SilentServers } from './silent-servers.ts'
import type { Server } from './workload-state.ts'
import { type WorkloadFacts, WorkloadObserver } from './workloads.ts'

export interface RecorderNeeds {
  assignment: NodeAssignment
  mesh: Mesh
  cluster: ClusterView
  routingSwitch: SiteSwitch
  networkAccess: NetworkAccess
  sitePods: SitePods
  addressStates?: AddressStates
  neighbourStatus(): { name: string; address: string; state: string }[]
  whyNotReady?: WorkloadFacts['diagnose']
  log: Logger
}

/** The oldest full peers of a site record its workloads. */
const observersPerSite = 3
/** How long a neighbour has been silent when its heartbeats are missed, or its link fails after 2 to 6 s. */
const silentForMs = { heartbeats: 1000, link: 4000 }
/** The API counts as current for this long without a leader, which covers an election. */
const electionMs = 5000
/** An idle node confirms its record this often. A power cut of a whole site makes the time since then unknown. */
const confirmEveryMs = 30 * 60_000
const saveEveryMs = 30_000

/** Keeps this node's record up to date, and saves it. */
export class Recorder {
  readonly #node: RecorderNeeds
  readonly #file: RecordFile
  readonly #workloads: WorkloadObserver
  readonly #addresses: AddressObserver
  readonly #servers: SilentServers
  readonly #observer: Reconciler
  readonly #saver: Reconciler
  readonly #subscriptions: ((() => void) | undefined)[]
  #isSynced = false
  #leaderlessMs: number | undefined = 0
  /** All that the states of workloads depend on, besides their own pods. */
  #circumstances = ''
  #lostNeighbours = ''

  constructor(node: RecorderNeeds, file: RecordFile) {
    const { mesh, sitePods, routingSwitch, log } = node
    this.#node = node
    this.#file = file
    const wake = (): void => this.#observer.wake()
    this.#observer = new Reconciler({
      reconcile: () => this.#observe(),
      failed: ({ message }) => log.warn('availability was not evaluated; trying again', { error: message }),
      retry: 10_000,
      cooldownMs: (durationMs) => Math.max(200, 10 * durationMs),
    })
    this.#saver = new Reconciler({
      reconcile: () => file.save(this.#nowMs()),
      failed: ({ message }) => log.warn('the availability record was not saved; trying again', { error: message }),
      retry: { firstMs: saveEveryMs, maxMs: confirmEveryMs },
      delaysWakeAfterFailure: true,
      cooldownMs: () => saveEveryMs,
    })
    this.#servers = new SilentServers({ nowMs: () => this.#nowMs(), changed: wake, log })
    this.#addresses = new AddressObserver(file)
    this.#workloads = new WorkloadObserver(routingSwitch.client('system:skein:availability'), file, wake, log)
    const podsChanged = (name = node.assignment.nodeName): void => {
      this.#workloads.reconsider(name)
      wake()
    }
    sitePods.podListeners.add(podsChanged)
    this.#subscriptions = [
      mesh.links.onChange(wake),
      routingSwitch.onSwitch(wake),
      node.addressStates?.onChange(wake),
      () => sitePods.podListeners.delete(podsChanged),
    ]
    void mesh.leadership.follow(async ({ leader }) => {
      this.#leaderlessMs = leader === null ? (this.#leaderlessMs ?? this.#nowMs()) : undefined
      wake()
    })
    this.#workloads.synced().then(
      () => {
        this.#isSynced = true
        wake()
      },
      // The informers were stopped.
      () => {},
    )
  }

  /** Brings the record up to the present. */
  refresh(): Promise<void> {
    return this.#observer.runNow()
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#subscriptions) unsubscribe?.()
    this.#workloads.stop()
    await Promise.all([this.#observer.stop(), this.#saver.stop(), this.#servers.stop()])
    const atMs = Math.max(this.#nowMs(), this.#file.aliveMs)
    this.#file.set(observerId, undefined, { atMs, state: 'unknown', cause: 'stopped' })
    // The next start treats the time since the last write as unknown.
    await this.#file.save(atMs).catch(() => {})
  }

  #nowMs(): number {
    return Math.round(this.#node.mesh.clock.nowMs())
  }

  #observe(): number {
    const [file, nowMs, hasLeader] = [this.#file, this.#nowMs(), this.#leaderlessMs === undefined]
    // A server without a battery may boot in the past, and its changes would replace the whole record.
    if (!this.#isSynced || (nowMs < file.aliveMs && !hasLeader)) return msUntilNextSweep()
    this.#servers.set(this.#neighbours())
    const facts = this.#facts(nowMs)
    const lateMs = this.#workloads.update(facts)
    const isLost = (name: string): boolean => facts.serverOf(name) === 'lost'
    this.#addresses.update(this.#node.addressStates?.list() ?? [], { ...facts, isLost })
    this.#recordSight(nowMs)
    // A server that loses power cannot confirm its own record, so the survivors confirm theirs in case they are next.
    const lostNeighbours = [...this.#servers.silences.keys()].filter(isLost).join()
    if (file.hasUnsaved || lostNeighbours !== this.#lostNeighbours) this.#saver.wakeAfter(1000)
    this.#lostNeighbours = lostNeighbours
    if (nowMs - file.aliveMs >= confirmEveryMs) {
      if (hasLeader)
        file.record.prune(
          nowMs,
          (one) => one.namespace === '' || facts.namespaceUid(one.namespace) === one.namespaceUid,
        )
      this.#saver.wake()
    }
    const deadlines = [lateMs, (this.#leaderlessMs ?? Infinity) + electionMs].filter((ms) => ms > nowMs)
    return Math.min(msUntilNextSweep(), ...deadlines.map((ms) => ms - nowMs))
  }

  #recordSight(nowMs: number): void {
    const { disconnectedMs } = this.#servers
    const last = this.#file.record.last(observerId)
    if (disconnectedMs !== undefined) {
      const atMs = Math.max(disconnectedMs, last?.atMs ?? 0)
      this.#file.set(observerId, undefined, { atMs, state: 'unknown', cause: 'disconnected' })
    } else if (last?.cause !== 'disconnected' || !this.#servers.isDeciding)
      this.#file.set(observerId, undefined, { atMs: nowMs, state: 'serving' })
  }

  #neighbours(): Neighbour[] {
    const { avoided } = this.#node.networkAccess.surroundings()
    return this.#node.neighbourStatus().map(({ name, address, state }) => {
      if (state !== 'linked') return { name, address, silentForMs: silentForMs.link }
      return { name, address, silentForMs: avoided.get(name)?.reason === 'silent' ? silentForMs.heartbeats : undefined }
    })
  }

  #facts(nowMs: number): WorkloadFacts {
    const { assignment, cluster, mesh, networkAccess, routingSwitch } = this.#node
    const { siteNodes, avoided } = networkAccess.surroundings()
    const { silences } = this.#servers
    const nodes = new Map(networkAccess.nodes().map((node) => [node.metadata!.name!, node]))
    const peers = cluster.membership.members.toSorted((a, b) => a.number - b.number).map(({ name }) => name)
    const observers = peers.filter((name) => siteNodes.has(name)).slice(0, observersPerSite)
    const isObserver = observers.includes(assignment.nodeName)
    const isLeader = mesh.consensus.leadership.role === 'leader'
    const peerSites = new Set(peers.map((name) => siteOf(nodes.get(name))))
    // The leader stands in for sites that have only edge nodes.
    const standsInFor = (name: string): boolean => isLeader && !peerSites.has(siteOf(nodes.get(name)))
    const serverOf = (name: string): Server => {
      if (name === assignment.nodeName) return 'own'
      const finding = silences.get(name)?.finding
      if (finding !== undefined) return finding === 'lost' ? 'lost' : finding === 'unwitnessed' ? 'unheard' : 'heard'
      if (siteNodes.has(name)) return avoided.get(name)?.reason === 'silent' ? 'unheard' : 'heard'
      return standsInFor(name) ? 'heard' : 'remote'
    }
    const lacksStatus = (name: string): boolean =>
      unreachableSince(nodes.get(name) ?? {}) !== undefined && verdictOf(nodes.get(name)) !== 'dead'
    const observes = (name?: string): boolean =>
      name === undefined ? isLeader : siteNodes.has(name) ? isObserver : standsInFor(name)
    const isApiCurrent = routingSwitch.isOnBranch || nowMs - (this.#leaderlessMs ?? nowMs) < electionMs
    const ofNodes = [...nodes.keys()].map((name) => [name, serverOf(name), lacksStatus(name), observes(name)])
    const circumstances = JSON.stringify([isApiCurrent, isLeader, ofNodes])
    if (circumstances !== this.#circumstances) this.#workloads.reconsider()
    this.#circumstances = circumstances
    return {
      nowMs,
      serverOf,
      lacksStatus,
      observes,
      isApiCurrent,
      reportedReadiness: (name, uid) =>
        this.#node.sitePods.podReadiness(name === assignment.nodeName ? undefined : name, uid),
      heardMs: (name) => silences.get(name)?.heardMs ?? nowMs,
      namespaceUid: (name) => networkAccess.namespace(name)?.metadata?.uid,
      diagnose: (...workload) => this.#node.whyNotReady?.(...workload),
    }
  }
}
