/** The order of steps in mirror/primary.ts, pairing.ts and standby.ts, without their I/O. A crash discards this object. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { MirrorError } from '../../../../../../mesh/mirror/error.ts'
import type { Outdating } from '../../../../../../mesh/mirror/primary.ts'
import type { VolumeStatus } from '../../../../../../mesh/mirror/service/control.ts'
import { type DiskState, isSealed } from '../../holder/decisions.ts'
import type { MirrorNote, OfferedImage, PrimaryStep } from '../../mirror/decisions.ts'
import type { MirrorModel } from './mirror-model.ts'
import { type Server, type Task, Violation, type World } from './world.ts'

export interface MirrorImage extends DiskState {
  mirror: MirrorModel
  note: MirrorNote
  /** A request that the process has received, and carries out even if the agent has died since. */
  pending?: (Outdating & { isSlow?: boolean }) | undefined
}

export interface Surroundings {
  world: World
  server: Server
  state(): VolumeState
  image(): MirrorImage | undefined
  agentOf(server: Server): MirrorAgent
  /** Keeps the image as a diverged version. */
  setAside(): void
}

const patienceMs = 3000
const offerAgainMs = 20_000
const route = { local: '192.0.2.1', remote: '192.0.2.2', port: 29000 }

/** Returns false if the mirror process refuses the request. */
export function request(work: () => void): boolean {
  try {
    work()
    return true
  } catch (error) {
    if (error instanceof MirrorError) return false
    throw error
  }
}

export class MirrorAgent {
  isLocked = false
  #heldSinceMs: number | undefined
  #nextOfferMs = 0

  constructor(private readonly around: Surroundings) {}

  *locked(work: () => Task): Task {
    while (this.isLocked) yield
    this.isLocked = true
    yield* work()
    this.isLocked = false
  }

  /** Opens the image as the primary, or passes the volume on. */
  *open({ mirror, note }: MirrorImage): Task {
    const { world, server, state } = this.around
    const seen = state()
    mirror.close()
    yield
    if (!world.decide.isFit(seen, mirror.header!, note)) yield* this.#store('decline', seen)
    else {
      note.waiver &&= { ...note.waiver, state: 'ended' }
      if (request(() => mirror.openPrimary(seen.epoch, world.decide.isForced(seen, note))))
        world.note(server.name, 'opened', `in epoch ${seen.epoch}`)
    }
  }

  *advance(): Task {
    const { server, state, image } = this.around
    const { mirror, note } = image() ?? {}
    if (this.#step() !== 'wait') return yield* this.locked(() => this.#takeStep())
    const isFormerPeer = mirror?.key !== undefined && note!.peer !== state().primary
    if (isFormerPeer && mirror.role === 'standby' && state().mirror?.peer === server.name) mirror.disconnect()
  }

  *pair(): Task {
    const { world, server, state, image, agentOf } = this.around
    const [status, name] = [this.#status(), state().mirror?.peer]
    if (!status || !name || !world.decide.mayOffer(state(), status)) return
    const [peer, own] = [world.server(name), image()!]
    // A standby without a key asks for an offer.
    if (status.route && world.nowMs < this.#nextOfferMs && agentOf(peer).around.image()?.mirror.key) return
    const { epoch, imageId } = status.header
    const key = `${server.name}${world.nowMs}`
    const offer = { epoch, imageId, isForced: own.note.forced?.epoch === epoch }
    yield
    if (!world.canCall(server, peer) || !agentOf(peer).#answer(server.name, offer, key)) return
    yield
    while (this.isLocked) yield
    if (own.mirror.role !== 'primary' || state().mirror?.peer !== name) return
    own.note.peer = name
    request(() => own.mirror.pair('primary', { ...route, key }))
    this.#nextOfferMs = world.nowMs + offerAgainMs
  }

  /** Of an image that is open as the primary, which this node believes to be. */
  #status(): VolumeStatus | undefined {
    const { server, state, image } = this.around
    const mirror = image()?.mirror
    return mirror?.role === 'primary' && state().primary === server.name ? mirror.status : undefined
  }

  #step(): PrimaryStep {
    const { world, state, image } = this.around
    const status = this.#status()
    if (!status) return 'wait'
    this.#heldSinceMs = status.isServing ? undefined : (this.#heldSinceMs ?? world.nowMs)
    const isOverdue = world.nowMs - this.#heldSinceMs! >= patienceMs
    return world.decide.primaryStep(state(), status, image()!.note, isOverdue, isSealed(state(), image()!))
  }

  *#takeStep(): Task {
    const { world, server, state, image } = this.around
    const [step, seen] = [this.#step(), state()]
    if (step === 'wait') return
    const own = image()!
    const { mirror, note } = own
    const { isAlone, outdatedCount } = mirror.header!
    yield
    if (step === 'disconnect') mirror.disconnect()
    else if (step === 'advance-epoch') request(() => mirror.role && mirror.openPrimary(seen.epoch))
    else if (step === 'force' && !note.permitUse) request(() => mirror.continueAlone(note.forced!))
    else if (step === 'force') for (own.pending = { ...note.permitUse! }; own.pending;) yield
    else if (step === 'use-permit') {
      note.permitUse = { epoch: seen.epoch, count: outdatedCount + 1 }
      world.note(server.name, 'permit used')
    } else if (step === 'confirm') yield* this.#store('markCurrent', seen)
    else if (step === 'give-up') {
      if (!isAlone && !world.decide.hasPermit(mirror.header!, note)) yield* this.#store('decline', seen)
      server.hasPod = false
      mirror.close()
    } else {
      if (seen.handover?.flushed && seen.mirror?.state === 'current')
        throw new Violation('blocked handover', `${server.name} outdates a successor that has every write`)
      const fenced = yield* this.#store('fence', seen, outdatedCount)
      if (fenced) own.pending = { epoch: seen.epoch, count: world.decide.countAfter(fenced, outdatedCount) }
      while (own.pending) yield
    }
  }

  *#store(
    change: 'fence' | 'decline' | 'markCurrent',
    seen: VolumeState,
    usedCount = 0,
  ): Task<VolumeState | undefined> {
    const { world, server, image } = this.around
    let next: VolumeState | undefined
    const outcome = yield* world.update(server, (stored) => {
      next = world.decide[change](world.decide.withDiskEpoch(stored, server.name, image()) ?? stored, seen, usedCount)
      return next
    })
    if (outcome !== 'stored') return undefined
    world.note(server.name, change)
    return next
  }

  #answer(from: string, offer: OfferedImage, key: string): boolean {
    const { world, server, state, image, setAside } = this.around
    const own = image()
    if (this.isLocked || own?.mirror.role !== 'standby' || own.mirror.stopReason) return false
    if (!world.decide.acceptsOffer(state(), server.name, from, offer)) return false
    if (world.decide.hasDiverged(state(), own.mirror.header!, offer)) {
      setAside()
      return false
    }
    own.note = { ...own.note, peer: from, forced: undefined }
    own.mirror.pair('standby', { ...route, key })
    return true
  }
}
