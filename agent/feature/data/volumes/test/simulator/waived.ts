/** A `mirrored` volume whose third vote comes and goes. It follows mirror/waiver.ts, with notices that arrive late or twice. */
import { hasPermit, hasWaived, isConnected, type WaiverNotice } from '../../mirror/decisions.ts'
import { MirroredModel } from './mirrored.ts'
import type { Server, Task } from './world.ts'

export class WaivedModel extends MirroredModel {
  hasThirdVote = true
  readonly #late: (() => boolean)[] = []

  override loops(server: Server): (() => Task)[] {
    return [...super.loops(server), () => this.#waive(server)]
  }

  override disaster(server: Server, powerOff: (server: Server) => void): void {
    if (this.world.random.chance(0.3)) super.disaster(server, powerOff)
    else this.hasThirdVote = !this.hasThirdVote
  }

  override tick(server: Server): void {
    const { random } = this.world
    if (this.#late.length > 0 && random.chance(0.05)) this.#late.splice(random.below(this.#late.length), 1)[0]!()
    super.tick(server)
  }

  override unsettled(): string | undefined {
    const { stored, late } = this.world
    const [primary, standby] = [stored.primary, stored.mirror?.peer].map((name) =>
      this.images.get(this.world.server(name!)),
    )
    const obstacle = super.unsettled()
    if (obstacle || late || standby?.mirror.link !== 'in-sync') return obstacle
    if (this.hasThirdVote) return hasWaived(standby.note) ? 'the standby still waives its failover' : undefined
    return hasPermit(primary!.mirror.header!, primary!.note) ? undefined : 'the primary has no permit'
  }

  *#waive(server: Server): Task {
    const { world } = this
    const [image, state, agent] = [this.images.get(server), this.stateOf(server), this.agents.get(server)!]
    if (image?.mirror.role !== 'standby' || state.mirror?.peer !== server.name || agent.isLocked) return
    if (!isConnected(image.mirror)) return
    image.note.waiver = world.decide.nextWaiver(image.note, !this.hasThirdVote) ?? image.note.waiver
    if (!hasWaived(image.note)) return
    const { serial, state: stage } = image.note.waiver!
    const notice = { epoch: state.epoch, imageId: image.mirror.header!.imageId, serial, isGiven: stage === 'given' }
    const primary = world.server(state.primary)
    const deliver = (): boolean => this.#answer(primary, server.name, notice)
    yield
    if (!world.canCall(server, primary)) return
    if (!world.isHealed && world.random.chance(0.1)) this.#late.push(deliver)
    if (!deliver() || notice.isGiven) return
    yield
    if (image.note.waiver?.serial !== serial) return
    image.note.waiver = { serial, state: 'ended' }
    world.note(server.name, 'waiver ended')
  }

  #answer(server: Server, from: string, notice: WaiverNotice): boolean {
    const [image, state] = [this.images.get(server), this.stateOf(server)]
    if (!server.hasAgent || this.agents.get(server)!.isLocked) return false
    if (image?.mirror.role !== 'primary' || state.primary !== server.name) return false
    if (this.world.decide.permitRefusal(state, image.mirror.status!, image.note, from, notice)) return false
    image.note.permit = notice
    return true
  }
}
