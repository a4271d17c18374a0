/** What both classes share: the order of steps in holder/volume-holder.ts, without its I/O. */
import { holdersOf, type VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { withRetiring } from '../../decision/primary-change.ts'
import { type DiskState, roleOf } from '../../holder/decisions.ts'
import type { HolderReport } from '../../holder/report.ts'
import type { Server, Task, World } from './world.ts'

export abstract class HolderModel<Image extends DiskState> {
  protected readonly images = new Map<Server, Image>()
  /** The epoch for which a running agent has made the data available. */
  protected readonly served = new Map<Server, number>()

  constructor(protected readonly world: World) {}

  protected abstract newImage(epoch: number): Image
  /** Makes the data writable. Returns whether that has succeeded. */
  protected abstract mount(server: Server, image: Image): Task<boolean>
  protected abstract follow(server: Server, image: Image): void
  /** Called while writes are stopped for a handover. */
  protected abstract isFlushed(server: Server, image: Image, to: string | undefined): boolean
  protected abstract mayRetire(image: Image, state: VolumeState): boolean
  protected abstract details(image: Image): Partial<HolderReport>

  /** Asked last, before a former holder gives its image up. */
  protected mayLeave(_server: Server, _image: Image, _state: VolumeState): boolean {
    return true
  }

  report(server: Server): HolderReport | undefined {
    const image = this.images.get(server)
    if (!image) return undefined
    const role = roleOf(this.stateOf(server), server.name)
    const { epoch, primaryEpoch } = image
    return {
      volume: 'pv',
      node: server.name,
      role: role === 'retiring' ? 'copy' : role,
      capacityBytes: 0,
      epoch,
      primaryEpoch,
      ...this.details(image),
    }
  }

  protected stateOf(server: Server): VolumeState {
    const view = this.world.viewOf(server)
    return this.world.decide.withDiskEpoch(view, server.name, this.images.get(server)) ?? view
  }

  protected isServing(server: Server): boolean {
    const { primary, epoch } = this.stateOf(server)
    return server.hasAgent && primary === server.name && this.served.get(server) === epoch
  }

  /** A pod tries to start on every node at all times. */
  protected runPod(server: Server): void {
    const { decide, random, stored } = this.world
    if (server.hasPod) server.hasPod = !(stored.handover && random.chance(0.3))
    else
      server.hasPod =
        this.isServing(server) && !decide.mountRefusal(this.stateOf(server), server.name, this.images.get(server))
  }

  protected *hold(server: Server): Task {
    const state = this.stateOf(server)
    const { epoch, primary } = state
    const role = roleOf(state, server.name)
    if (role !== 'primary') {
      this.served.delete(server)
      server.hasPod = false
    }
    if (!this.images.has(server) && (role === 'copy' || role === 'mirror'))
      this.images.set(server, this.newImage(epoch))
    const image = this.images.get(server)
    if (image) {
      Object.assign(image, { epoch: Math.max(epoch, image.epoch), term: { epoch, primary } })
      yield
      if (role !== roleOf(this.stateOf(server), server.name)) return
      if (role === 'primary') yield* this.#lead(server, image)
      else this.follow(server, image)
    }
    if (role === 'retiring') yield* this.#retire(server, image)
  }

  *#lead(server: Server, image: Image): Task {
    const { decide } = this.world
    const before = this.stateOf(server)
    const { epoch } = before
    const isMounted = yield* this.mount(server, image)
    if (this.world.spec.mode === 'copied' || !decide.isSealed(before, image)) {
      if (!isMounted) return
      if (image.primaryEpoch !== epoch)
        Object.assign(image, { epoch: Math.max(epoch, image.epoch), primaryEpoch: epoch, sealedAt: undefined })
      this.served.set(server, epoch)
    }
    const state = this.stateOf(server)
    const { handover } = state
    if (handover && this.isServing(server) && !server.hasPod) image.sealedAt ??= String(server.revision)
    if (decide.isSealed(state, image) && this.isFlushed(server, image, handover?.to) && handover && !handover.flushed) {
      yield
      yield* this.world.update(server, (stored) => decide.markFlushed(stored, { epoch: state.epoch, to: handover.to }))
    }
  }

  *#retire(server: Server, image: Image | undefined): Task {
    const { world } = this
    const state = this.stateOf(server)
    const others = holdersOf(state).map((name) => world.server(name))
    const reports = others.flatMap((other) => (world.canCall(server, other) && this.report(other)) || [])
    if (roleOf(state, server.name) !== 'retiring') return
    if (image && !(this.mayRetire(image, state) && world.decide.isFullyHeld(state, reports))) return
    if (image && !this.mayLeave(server, image, state)) return
    yield
    const rest = state.retiring!.filter((name) => name !== server.name)
    const outcome = yield* world.update(server, (stored) =>
      Bun.deepEquals(stored, state) ? withRetiring(stored, rest) : undefined,
    )
    if (outcome !== 'stored' || roleOf(this.stateOf(server), server.name) !== 'orphan') return
    if (this.images.delete(server)) world.note(server.name, 'image deleted')
  }
}
