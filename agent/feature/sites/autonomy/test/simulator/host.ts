import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { MemoryDisk } from '../../../../../../mesh/branch/test/memory-disk.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import type { Revision } from '../../../../../../mesh/store/store.ts'
import { uidOf } from '../../../../../control/object/meta.ts'
import { Agent, type AgentParts, type BoundFeatures } from './agent.ts'
import type { Site, World } from './world.ts'

/** A server: what outlives its agent, and the faults that it can have. */
export class Host {
  readonly disk: MemoryDisk
  readonly log: Logger
  /** The running pods, by uid. */
  readonly containers = new Map<string, Pod>()
  /** The pods that have finished, until their containers are removed. */
  readonly exited = new Map<string, Pod>()
  agent: Agent | undefined
  hasPower = true
  hasCable = true
  /** On the side of a split network that lacks the router. Another device there is a witness. */
  isSplitOff = false
  /** It never returns, and its disk is lost. */
  isDestroyed = false
  isRemoved = false
  bootedMs = Number.NEGATIVE_INFINITY
  /** The revision of main that the disk certainly has. */
  stored: Revision = 0
  /** Only the servers of ../chain have these features. */
  startFeatures: ((parts: AgentParts) => Promise<BoundFeatures>) | undefined

  constructor(
    readonly world: World,
    readonly site: Site,
    readonly name: string,
    readonly number: number,
  ) {
    this.disk = new MemoryDisk(world.random.next)
    this.log = world.logger(name)
  }

  get reachesMain(): boolean {
    return this.hasPower && this.hasCable && !this.isSplitOff && this.site.isLineUp
  }

  sharesNetworkWith(other: Host): boolean {
    const areAttached = this.hasPower && this.hasCable && other.hasPower && other.hasCable
    return other === this || (areAttached && other.site === this.site && other.isSplitOff === this.isSplitOff)
  }

  isLinkedWith(other: Host): boolean {
    return other.agent !== undefined && this.sharesNetworkWith(other)
  }

  /** Runs what another part of the simulation causes in the agent. */
  inAgent(work: () => void): void {
    work()
  }

  noticeLinks(): void {
    this.agent?.noticeLinks()
  }

  /** Boots the host if it is off, and starts the agent. */
  start(): void {
    if (this.agent || this.isDestroyed) return
    if (!this.hasPower) this.bootedMs = this.world.clock.monotonicMs()
    this.hasPower = true
    this.agent = new Agent(this)
    this.world.changed('agent started', this.name)
  }

  /** The containers keep running. */
  killAgent(): void {
    if (!this.agent) return
    const { revision } = this.agent.copy
    const unsynced = this.hasPower ? 0 : this.world.random.below(4)
    const isRecent =
      this.world.clock.monotonicMs() - this.world.main.batches[revision - unsynced - 1]!.events[0]!.timeMs < 1000
    this.stored = Math.max(this.stored, isRecent ? revision - unsynced : revision)
    this.world.network.crash(this.name)
    this.disk.powerCut()
    this.agent.kill()
    this.agent = undefined
    this.world.changed('agent killed', this.name)
  }

  cutPower(): void {
    this.hasPower = false
    this.killAgent()
    this.containers.clear()
    this.world.changed('power cut', this.name)
  }

  setCable(hasCable: boolean): void {
    this.hasCable = hasCable
    this.world.changed(hasCable ? 'cable plugged in' : 'cable pulled', this.name)
  }

  setSplitOff(isSplitOff: boolean): void {
    this.isSplitOff = isSplitOff
    this.world.changed(isSplitOff ? 'split' : 'split ended', this.name)
  }

  startContainer(pod: Pod): void {
    if (this.containers.has(uidOf(pod))) return
    this.containers.set(uidOf(pod), pod)
    this.world.containers.started(this, pod)
    if (pod.spec?.restartPolicy !== 'Never') return
    const exit = () => {
      if (this.containers.delete(uidOf(pod))) this.exited.set(uidOf(pod), pod)
      this.inAgent(() => this.agent?.noticeExit())
    }
    setTimeout(exit, this.world.random.integer(100, 25_000))
  }

  stopContainer(uid: string): void {
    const pod = this.containers.get(uid)
    if (!pod) return
    this.containers.delete(uid)
    this.world.containers.stopped(this, pod)
  }
}
