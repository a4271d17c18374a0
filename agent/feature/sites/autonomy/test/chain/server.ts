import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { MemoryDisk } from '../../../../../../mesh/branch/test/memory-disk.ts'
import { fencePrefix } from '../../../../../control/object/fencing.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import type { Started } from '../../../../../framework/feature.ts'
import type { SiteLogs } from '../../../../../framework/state/site-logs.ts'
import { type FenceRecord, type GuardRecord, guardPrefix } from '../../../fencing/protocol/records.ts'
import type { AgentParts, BoundFeatures } from '../simulator/agent.ts'
import { Host } from '../simulator/host.ts'
import { startFeatures } from './features.ts'
import { MemoryImages } from './images.ts'
import { SimulatedMachine } from './machine.ts'
import { MirrorProcess } from './mirrors.ts'
import { type ArpSocket, Links } from './network.ts'
import { NodeFaults } from './node-faults.ts'
import { outsideProcess, Process } from './process.ts'

export type Stop = 'agent stopping' | 'reboot' | 'poweroff'

/** A host whose agent runs the features of bound namespaces. */
export class Server extends Host {
  readonly siteLogDisk = new MemoryDisk(this.world.random.next)
  readonly faults = new NodeFaults(this)
  readonly images = new MemoryImages(this)
  readonly mirror = new MirrorProcess(this)
  /** Changes when the server loses its log, as with an older copy of its disk. */
  logId = 'first'
  /** The uids of the frozen pods. */
  readonly frozen = new Set<string>()
  readonly arpSockets = new Set<ArpSocket>()
  /** What this server sends does not arrive there. A firewall drops packets, but passes ARP. */
  readonly drops = new Map<Host, 'frames' | 'packets'>()
  /** It has permanent neighbour entries, and the switch drops its ARP frames. */
  isArpFiltered = false
  /** The IDs of the fences that have left this server's copy of the log. */
  readonly liftedFences = new Set<string>()
  override bootedMs = -3_600_000
  clockRate = 1
  /** False until the cluster's upgrade from a release without the mirror process is confirmed. */
  canMirror = true
  /** A firewall drops its guard's datagrams in both directions. That is no fault, so no repair ends it. */
  isGuardPortClosed = false
  /** What the network does to its guard's datagrams: `blocked` in both directions, or `held` on their way out. */
  guardPath: 'open' | 'blocked' | 'held' = 'open'
  watchdog: 'softdog' | 'hardware' | 'slow' | 'none' = this.world.random.pick(['softdog', 'hardware'] as const)
  /** Its firmware answers ARP while it is off. */
  answersArpWhenOff = false
  /** A bridge between this server and its cable answers ARP for all other devices. */
  hasArpProxy = false
  /** What it has sent, since the simulation began. */
  readonly sent = { guardDatagrams: 0, siteLogMessages: 0 }
  /** Its agent gets `systemctl stop`, and not a restart. */
  isServiceStopped = false
  guard = new SimulatedMachine(this)
  /** These belong to the running agent. */
  process: Process | undefined
  links: Links | undefined
  siteLogs: SiteLogs | undefined
  fencingWarnings: Started['warnings']
  wakeHolders: (() => void) | undefined
  /** Ends the agent's features gracefully. */
  stopFeatures: ((how: Stop) => Promise<void>) | undefined
  /** When the agent last could hear the cluster's leader, unless it can now. */
  lostMainMs: number | undefined
  #fenceId: string | undefined

  get others(): Server[] {
    return this.site.hosts.filter((host) => host !== this) as Server[]
  }

  get volumeUsers(): Pod[] {
    return [...this.containers.values()].filter((pod) => claimNamesOf(pod).includes('data'))
  }

  /** By its record in the site log. */
  get usesGrants(): boolean {
    return this.siteLogs?.own?.records.get<GuardRecord>(guardPrefix + this.name)?.value.waitMs !== undefined
  }

  readonly uptimeMs = (): number => (this.world.clock.monotonicMs() - this.bootedMs) * this.clockRate

  follow(siteLogs: SiteLogs): void {
    this.siteLogs = siteLogs
    siteLogs.onChange(() => {
      const id = siteLogs.own?.records.get<FenceRecord>(fencePrefix + this.name)?.value.id
      if (this.#fenceId && this.#fenceId !== id) this.liftedFences.add(this.#fenceId)
      this.#fenceId = id
    })
  }

  sendsFramesTo(other: Server): boolean {
    return super.sharesNetworkWith(other) && this.drops.get(other) !== 'frames'
  }

  sendsPacketsTo(other: Server): boolean {
    return super.sharesNetworkWith(other) && !this.drops.has(other)
  }

  getsArpReplyFor(other: Server): boolean {
    if (this.hasArpProxy) return true
    if (this.isArpFiltered || other.isArpFiltered) return false
    if (!other.hasPower) return other.answersArpWhenOff && other.hasCable && this.hasCable
    return this.sendsFramesTo(other) && other.sendsFramesTo(this)
  }

  exchangesPacketsWith(other: Server): boolean {
    return this.sendsPacketsTo(other) && other.sendsPacketsTo(this)
  }

  /** For agents, so a stalled one counts as unreachable. */
  override sharesNetworkWith(other: Server): boolean {
    return this.exchangesPacketsWith(other) && !this.process?.isStalled && !other.process?.isStalled
  }

  override startFeatures = (parts: AgentParts): Promise<BoundFeatures> => startFeatures(this, parts)

  override inAgent(work: () => void): void {
    this.process?.deliver(work)
  }

  override noticeLinks(): void {
    this.lostMainMs = this.reachesMain ? undefined : (this.lostMainMs ?? this.world.clock.monotonicMs())
    this.inAgent(() => {
      super.noticeLinks()
      this.links?.notice()
    })
  }

  /** Replaces only the process and its links. `start` also starts an agent in it. */
  spawn(): Process {
    this.process = new Process(this.clockRate)
    this.links = new Links(this, this.process)
    return this.process
  }

  override start(): void {
    if (!this.agent) this.spawn().run(() => super.start())
  }

  override killAgent(): void {
    const { process } = this
    if (!process) return
    process.isAlive = false
    this.process = this.links = this.siteLogs = this.stopFeatures = undefined
    this.siteLogDisk.powerCut()
    process.run(() => super.killAgent())
  }

  /** `systemctl stop skein`, or a part of the host's shutdown. */
  async stopAgent(how: Stop = 'agent stopping'): Promise<void> {
    const { process, stopFeatures, world } = this
    world.note(how, this.name)
    if (process?.isRunning) await Promise.race([process.run(() => stopFeatures?.(how)), Bun.sleep(90_000)])
    this.killAgent()
  }

  async shutDown(how: Exclude<Stop, 'agent stopping'> = 'poweroff'): Promise<void> {
    await this.stopAgent(how)
    this.cutPower()
  }

  setStalled(isStalled: boolean): void {
    if (!this.process || this.process.isStalled === isStalled) return
    if (isStalled) this.process.isStalled = true
    else this.process.resume()
    this.world.changed(isStalled ? 'agent stalled' : 'agent resumed', this.name)
  }

  drop(what: 'frames' | 'packets', to: Server[]): void {
    for (const other of to) this.drops.set(other, what)
    this.world.changed(`${what} dropped`, `from ${this.name} to ${to.map(({ name }) => name)}`)
  }

  override cutPower(): void {
    super.cutPower()
    this.guard.powerOff()
    this.guard = new SimulatedMachine(this)
    this.frozen.clear()
    this.arpSockets.clear()
    for (const image of this.images.values()) image.isMounted = false
    this.mirror.stop()
  }

  /** A copy of the pod, so that the client can tell a restarted container from its predecessor. */
  override startContainer(pod: Pod): void {
    outsideProcess(() => super.startContainer({ ...pod }))
  }
}
