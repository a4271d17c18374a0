/** A `mirrored` volume: pods write through the model of the mirror process, and every acknowledgement is checked. */
import { isCurrentPeer } from '../../decision/handover.ts'
import { trustsPeer } from '../../decision/mode.ts'
import type { HolderReport } from '../../holder/report.ts'
import { hasWaived, isForced, mayPromote } from '../../mirror/decisions.ts'
import { HolderModel } from './holder.ts'
import { MirrorAgent, type MirrorImage, request } from './mirror-agent.ts'
import { MirrorModel } from './mirror-model.ts'
import { contains, type Model, type Server, type Task, Violation, type World, type Writes } from './world.ts'

export class MirroredModel extends HolderModel<MirrorImage> implements Model {
  protected readonly agents = new Map<Server, MirrorAgent>()
  #lastWriter = { name: '', epoch: 0 }
  #imageIds = 0

  constructor(world: World) {
    super(world)
    const first = this.newImage(1)
    Object.assign(first.mirror.header!, { isConsistent: true, isAlone: true })
    this.images.set(world.servers[0]!, { ...first, primaryEpoch: 1 })
  }

  loops(server: Server): (() => Task)[] {
    this.served.delete(server)
    const agent = new MirrorAgent({
      world: this.world,
      server,
      state: () => this.stateOf(server),
      image: () => this.images.get(server),
      agentOf: (other) => this.agents.get(other)!,
      setAside: () => this.setAside(server),
    })
    this.agents.set(server, agent)
    return [() => this.hold(server), () => agent.advance(), () => agent.pair()]
  }

  tick(server: Server): void {
    const { world } = this
    const image = this.images.get(server)
    if (!image) return
    const { mirror } = image
    if (image.pending) this.#continueAlone(server, image, image.pending)
    this.#runProcess(server, mirror)
    if (mirror.role !== 'primary') return
    if (mirror.inFlight === 0n) this.runPod(server)
    if (server.hasPod && mirror.inFlight === 0n && world.random.chance(0.4)) mirror.inFlight = world.newWrite()
    const write = mirror.inFlight
    if (write !== 0n && mirror.flush(this.#reachesPeer(server)) && server.hasPod) this.acknowledge(server, image, write)
  }

  powerOff(server: Server, isGraceful: boolean): void {
    const mirror = this.images.get(server)?.mirror
    const leaves = isGraceful && mirror?.role === 'standby' && !this.stateOf(server).handover?.flushed
    if (leaves && request(() => mirror.leave()) && mirror.peer) {
      this.world.note(server.name, 'left')
      if (this.#reachesPeer(server)) mirror.peer.receive()
    }
    this.#killProcess(server)
  }

  disaster(server: Server, powerOff: (server: Server) => void): void {
    const { random, stored } = this.world
    const kind = random.pick(['process death', 'disk error', 'disk loss', undefined, undefined] as const)
    if (!kind || (kind === 'disk loss' && !this.#isSpare(server))) return
    this.world.note(server.name, kind)
    if (kind === 'process death') this.#killProcess(server)
    if (kind === 'disk error') this.images.get(server)?.mirror.failDisk()
    if (kind !== 'disk loss') return
    powerOff(server)
    this.images.set(server, this.newImage(stored.epoch))
  }

  lateServer(): Server | undefined {
    const { stored, servers, random } = this.world
    return random.chance(0.5) ? servers.find(({ name }) => name === stored.mirror?.peer) : undefined
  }

  check(): void {
    const { acknowledged, stored } = this.world
    const [primary, standby] = [stored.primary, stored.mirror?.peer].map((name) => this.world.server(name!))
    const image = this.images.get(primary!)
    if (primary!.hasPod && image?.primaryEpoch === stored.epoch && !contains(image.mirror.data, acknowledged))
      throw new Violation('lost write', `the pod on ${stored.primary} does not see an acknowledged write`)
    if (![...this.images.values()].some(({ mirror }) => contains(mirror.data, acknowledged)))
      throw new Violation('lost write', 'no disk has all acknowledged writes')
    const { mirror: replica, note = {} } = this.images.get(standby!) ?? {}
    // A new image has not met any primary yet.
    if (stored.mirror?.state !== 'current' || !replica?.header?.peerId || replica.header.isOutdated) return
    if (hasWaived(note) && !stored.handover?.flushed) return
    if (!contains(replica.data, acknowledged))
      throw new Violation('lost write', `the current mirror on ${standby!.name} lacks an acknowledged write`)
  }

  unsettled(): string | undefined {
    const { stored, servers, late } = this.world
    const { primary, mirror } = stored
    if (late?.name === primary || (late && stored.promotion && !stored.promotion.accepted)) return undefined
    const image = this.images.get(this.world.server(primary))
    if (!image) return 'the primary has no image'
    const { mirror: own, note } = image
    // The standby has left or lost its disk during a handover, and its peer was replaced before it could decline.
    if (!mayPromote(own.header!) && !isForced(stored, note) && !trustsPeer(stored)) return undefined
    if (servers.some(({ name, hasPod }) => hasPod !== (name === primary))) return 'the pod is not on the primary alone'
    if (!own.isServing) return 'writes are held'
    if (late && (mirror?.peer ?? late.name) === late.name)
      return mirror?.state === 'current' ? 'an absent mirror counts as current' : undefined
    if (mirror?.state !== 'current') return 'the mirror is not current'
    const { link, header, data } = this.images.get(this.world.server(mirror.peer))!.mirror
    const isReady = link === 'in-sync' && mayPromote(header!) && contains(data, own.data)
    return isReady ? undefined : 'the mirror could not take over'
  }

  protected acknowledge({ name }: Server, { primaryEpoch }: MirrorImage, write: Writes): void {
    const last = this.#lastWriter
    if (name !== last.name && primaryEpoch! <= last.epoch)
      throw new Violation('two writers', `${name} acknowledged a write after its successor ${last.name}`)
    this.#lastWriter = { name, epoch: primaryEpoch! }
    this.world.acknowledged |= write
  }

  protected setAside({ name }: Server): void {
    throw new Violation('two writers', `${name} has diverged although nobody was forced`)
  }

  protected newImage(epoch: number): MirrorImage {
    const mirror = new MirrorModel()
    const condition = { isConsistent: false, isOutdated: false, isAlone: false }
    mirror.createMetadata({ volumeId: 'pv', imageId: String(++this.#imageIds), ...condition })
    return { epoch, mirror, note: {} }
  }

  protected *mount(server: Server, image: MirrorImage): Task<boolean> {
    const agent = this.agents.get(server)!
    if (image.mirror.role !== 'primary') {
      this.served.delete(server)
      yield* agent.locked(() => agent.open(image))
    }
    return image.mirror.isServing || (image.mirror.role === 'primary' && server.hasPod)
  }

  protected follow(server: Server, image: MirrorImage): void {
    if (this.agents.get(server)!.isLocked) return
    const { mirror, epoch } = this.stateOf(server)
    const isStandby = mirror?.peer === server.name
    if (!isStandby || image.mirror.role === 'primary' || image.mirror.stopReason) image.mirror.close()
    if (isStandby) image.mirror.openStandby()
    if (isStandby && mirror.state === 'current' && image.primaryEpoch !== epoch)
      image.primaryEpoch = image.sealedAt = undefined
  }

  protected isFlushed(server: Server, { mirror, note }: MirrorImage, to = ''): boolean {
    this.served.delete(server)
    return (
      mirror.role === 'primary' &&
      this.world.decide.isInSync(mirror.status!, note) &&
      isCurrentPeer(this.stateOf(server), to)
    )
  }

  protected mayRetire({ mirror }: MirrorImage): boolean {
    return !mirror.role
  }

  protected details({ mirror: { header, stopReason }, note }: MirrorImage): Partial<HolderReport> {
    const isBehind = !this.world.decide.mayPromote(header!) || stopReason !== undefined
    return {
      mirror: { state: header!.isConsistent ? 'disconnected' : 'resyncing', isBehind, hasWaived: hasWaived(note) },
    }
  }

  /** A slow disk delays the request, and a new agent with a stale view may meanwhile see the two images in sync. */
  #continueAlone(server: Server, image: MirrorImage, pending: NonNullable<MirrorImage['pending']>): void {
    const { world } = this
    if (!world.isHealed && !pending.isSlow && image.mirror.link === 'in-sync' && world.random.chance(0.3)) {
      pending.isSlow = true
      server.revision = Math.max(0, server.revision - world.random.below(2))
      world.restartAgent(server)
    }
    if (!world.random.chance(pending.isSlow ? 0.05 : 0.5)) return
    request(() => image.mirror.role === 'primary' && image.mirror.continueAlone(pending))
    image.pending = undefined
  }

  /** The pod's mount only returns errors from then on. */
  #killProcess(server: Server): void {
    const image = this.images.get(server)
    if (!image) return
    image.mirror.close()
    image.pending = undefined
    server.hasPod = false
    this.served.delete(server)
  }

  /** Whether the server is the standby of a primary that has everything. */
  #isSpare(server: Server): boolean {
    const { stored, acknowledged } = this.world
    const primary = this.images.get(this.world.server(stored.primary))?.mirror
    const isComplete = primary?.isServing === true && contains(primary.data, acknowledged)
    return isComplete && stored.mirror?.peer === server.name && this.world.viewOf(server).epoch === stored.epoch
  }

  #reachable(server: Server): MirrorModel[] {
    const others = this.world.servers.filter((other) => other !== server && this.world.reaches(server, other))
    return others.flatMap((other) => this.images.get(other)?.mirror ?? [])
  }

  #reachesPeer(server: Server): boolean {
    return this.#reachable(server).includes(this.images.get(server)!.mirror.peer!)
  }

  #runProcess(server: Server, mirror: MirrorModel): void {
    const { world } = this
    const before = mirror.link
    if (!mirror.role || !world.random.chance(0.8)) return
    if (!mirror.peer) for (const other of this.#reachable(server)) mirror.dial(other)
    else if (this.#reachesPeer(server)) mirror.receive()
    else if (world.random.chance(0.4)) mirror.hangUp()
    if (mirror.link === before) return
    world.note(server.name, before === 'in-sync' && mirror.role === 'primary' ? 'frozen' : `link ${mirror.link}`)
  }
}
