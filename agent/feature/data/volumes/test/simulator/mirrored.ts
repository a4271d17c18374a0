/** A `mirrored` volume: pods write through the model of DRBD, and every acknowledgement is checked. */
import { isCurrentPeer } from '../../decision/handover.ts'
import type { HolderReport } from '../../holder/report.ts'
import { Drbd } from './drbd.ts'
import { HolderModel } from './holder.ts'
import { MirrorAgent, type MirrorImage } from './mirror-agent.ts'
import { contains, type Model, type Server, type Task, Violation, type World } from './world.ts'

export class MirroredModel extends HolderModel<MirrorImage> implements Model {
  readonly #agents = new Map<Server, MirrorAgent>()
  #lastWriter = { name: '', epoch: 0 }
  #generations = 0

  constructor(world: World) {
    super(world)
    const first = this.newImage(1)
    first.device.promote(false)
    this.images.set(world.servers[0]!, { ...first, primaryEpoch: 1 })
  }

  loops(server: Server): (() => Task)[] {
    this.served.delete(server)
    const agent = new MirrorAgent({
      world: this.world,
      server,
      state: () => this.stateOf(server),
      image: () => this.images.get(server),
      agentOf: (other) => this.#agents.get(other)!,
      newDevice: () => this.newImage(0).device,
      isPeerReachable: () => this.#reachablePeer(server) !== undefined,
    })
    this.#agents.set(server, agent)
    return [() => this.hold(server), () => agent.advance('event'), () => agent.pair()]
  }

  tick(server: Server): void {
    const { world } = this
    const image = this.images.get(server)
    if (!image) return
    const { device } = image
    const peer = this.#reachablePeer(server)
    if (world.random.chance(0.3)) this.#runKernel(server, device, peer)
    if (!device.isPrimary) return
    if (device.inFlight === 0n) this.runPod(server)
    if (server.hasPod && !device.isFrozen && device.inFlight === 0n && world.random.chance(0.4)) {
      device.inFlight = world.newWrite()
      device.data |= device.inFlight
    }
    const completed = device.complete(peer !== undefined)
    if (completed === 0n || !server.hasPod) return
    const [writer, last] = [{ name: server.name, epoch: image.primaryEpoch! }, this.#lastWriter]
    if (writer.name !== last.name && writer.epoch <= last.epoch)
      throw new Violation('two writers', `${writer.name} acknowledged a write after its successor ${last.name}`)
    this.#lastWriter = writer
    world.acknowledged |= completed
  }

  powerOff(server: Server, isGraceful: boolean): void {
    const device = this.images.get(server)?.device
    if (!device) return
    if (!isGraceful || !this.#reachablePeer(server)) device.peer = undefined
    device.demote()
    device.leaveGracefully()
    device.loseConnection('down')
  }

  check(): void {
    const { acknowledged, stored } = this.world
    const server = this.world.server(stored.primary)
    const image = this.images.get(server)
    if (server.hasPod && image?.primaryEpoch === stored.epoch && !contains(image.device.data, acknowledged))
      throw new Violation('lost write', `the pod on ${server.name} does not see an acknowledged write`)
    if (![...this.images.values()].some(({ device }) => contains(device.data, acknowledged)))
      throw new Violation('lost write', 'no disk has all acknowledged writes')
  }

  unsettled(): string | undefined {
    const { world } = this
    const { primary, mirror } = world.stored
    if (world.servers.some(({ name, hasPod }) => hasPod !== (name === primary)))
      return 'the pod is not on the primary alone'
    if (mirror?.state !== 'current') return 'the mirror is not current'
    const { device, note } = this.images.get(world.server(mirror.peer))!
    const isReady =
      device.link === 'in-sync' && world.decide.mayPromote(device, note) && contains(device.data, world.acknowledged)
    return isReady ? undefined : 'the mirror could not take over'
  }

  protected newImage(epoch: number): MirrorImage {
    return { epoch, device: new Drbd(() => String(++this.#generations)), note: {} }
  }

  protected *mount(server: Server, image: MirrorImage): Task<boolean> {
    if (!image.device.isPrimary) yield* this.#agents.get(server)!.advance('holder')
    return image.device.isPrimary
  }

  protected follow(server: Server, image: MirrorImage): void {
    if (this.#agents.get(server)!.isLocked) return
    const { device } = image
    const { mirror, epoch } = this.stateOf(server)
    if (device.isPrimary || mirror?.peer !== server.name) device.loseConnection('down')
    device.demote()
    if (mirror?.peer === server.name && mirror.state === 'current' && image.primaryEpoch !== epoch)
      image.primaryEpoch = image.sealedAt = undefined
  }

  protected isFlushed(server: Server, { device }: MirrorImage, to = ''): boolean {
    const agent = this.#agents.get(server)!
    this.served.delete(server)
    if (agent.isLocked) return false
    if (device.isFrozen) device.loseConnection('down')
    device.demote()
    return device.link === 'in-sync' && agent.isConfirmed && isCurrentPeer(this.stateOf(server), to)
  }

  protected mayRetire(): boolean {
    return true
  }

  protected details({ device, note }: MirrorImage): Partial<HolderReport> {
    const isResyncing = device.link === 'resyncing' || device.disk === 'inconsistent'
    return {
      mirror: {
        state: isResyncing ? 'resyncing' : 'disconnected',
        isBehind: !this.world.decide.mayPromote(device, note),
      },
    }
  }

  #reachablePeer(server: Server): Drbd | undefined {
    const { note, device } = this.images.get(server) ?? {}
    const other = note?.peer === undefined ? undefined : this.world.server(note.peer)
    const peer = other && this.world.reaches(server, other) ? this.images.get(other)?.device : undefined
    return peer?.secret === device?.secret ? peer : undefined
  }

  #runKernel({ name }: Server, device: Drbd, peer: Drbd | undefined): void {
    const before = device.link
    if (device.peer && peer?.peer !== device) device.loseConnection('waiting')
    else if (device.link === 'waiting' && peer?.link === 'waiting') device.handshake(peer)
    else device.finishResync()
    if (device.link !== before) this.world.note(name, device.isFrozen ? 'frozen' : `link ${device.link}`)
  }
}
