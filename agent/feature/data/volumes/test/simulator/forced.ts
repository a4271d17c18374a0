/** A `mirrored` volume on which a person uses `promote --force`, also while the other node writes. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { MirrorImage } from './mirror-agent.ts'
import { MirroredModel } from './mirrored.ts'
import { contains, type Server, type Task, Violation, type Writes } from './world.ts'

export class ForcedModel extends MirroredModel {
  #diverged: Writes = 0n

  override loops(server: Server): (() => Task)[] {
    return [...super.loops(server), () => this.#administer(server), () => this.#correctVolume(server)]
  }

  override check(): void {
    const kept = [...this.images.values()].reduce((all, { mirror }) => all | mirror.data, this.#diverged)
    if (!contains(kept, this.world.acknowledged))
      throw new Violation('dropped version', 'an acknowledged write is in no image')
  }

  /** A failover can choose a forced standby just as it sets its image aside. A person must then choose the other node. */
  override unsettled(): string | undefined {
    const { world } = this
    return this.images.has(world.server(world.stored.primary)) ? super.unsettled() : undefined
  }

  protected override acknowledge(_server: Server, _image: MirrorImage, write: Writes): void {
    this.world.acknowledged |= write
  }

  protected override setAside(server: Server): void {
    const { mirror } = this.images.get(server)!
    mirror.close()
    this.#diverged |= mirror.data
    this.images.delete(server)
    this.world.note(server.name, 'divergence')
  }

  protected override mayLeave(_server: Server, { mirror }: MirrorImage, state: VolumeState): boolean {
    if (this.world.decide.hasDiverged(state, mirror.header!)) this.#diverged |= mirror.data
    return true
  }

  /** As `MirroredVolume.force`. The person then waits for the volume, which must need no quorum. */
  *#administer(server: Server): Task {
    const { world } = this
    const [image, state, agent] = [this.images.get(server), this.stateOf(server), this.agents.get(server)!]
    if (!image || world.isHealed || server.hasQuorum || agent.isLocked || !world.random.chance(0.02)) return
    const { mirror } = image
    const isSealed = state.primary === server.name && world.decide.isSealed(state, image)
    const forced = world.decide.force(state, server.name, { header: mirror.header!, link: mirror.link }, isSealed)
    if ('refusal' in forced || forced.epoch < image.epoch) return
    mirror.disconnect()
    image.note.forced = forced
    Object.assign(image, { epoch: forced.epoch, primaryEpoch: forced.epoch, sealedAt: undefined })
    world.note(server.name, 'force', `in epoch ${forced.epoch}`)
    for (let turns = 0; !mirror.isServing && !server.hasQuorum; turns++) {
      if (turns > 150) throw new Violation('no convergence', `${server.name} was forced, and does not serve`)
      yield
    }
  }

  *#correctVolume(server: Server): Task {
    const { world } = this
    if (this.stateOf(server) === world.viewOf(server)) return
    yield* world.update(server, (stored) => world.decide.withDiskEpoch(stored, server.name, this.images.get(server)))
  }
}
