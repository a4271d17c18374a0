/** The order of steps in mirror/primary.ts and mirror/secondary.ts, without their I/O. A crash discards this object. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { DiskState } from '../../holder/decisions.ts'
import { isConnected, type MirrorNote, type PrimaryStep } from '../../mirror/decisions.ts'
import type { Drbd } from './drbd.ts'
import type { Server, Task, World } from './world.ts'

export interface MirrorImage extends DiskState {
  device: Drbd
  note: MirrorNote
}

export interface Surroundings {
  world: World
  server: Server
  state(): VolumeState
  image(): MirrorImage | undefined
  agentOf(server: Server): MirrorAgent
  newDevice(): Drbd
  isPeerReachable(): boolean
}

export class MirrorAgent {
  isConfirmed = false
  isLocked = false

  constructor(private readonly around: Surroundings) {}

  *locked(work: () => Task): Task {
    while (this.isLocked) yield
    this.isLocked = true
    yield* work()
    this.isLocked = false
  }

  /** Only the holder promotes. */
  *advance(caller: 'holder' | 'event'): Task {
    if (['wait', 'offer', 'confirm'].includes(this.#step())) return
    yield* this.locked(() => this.#takeStep(caller))
  }

  *pair(): Task {
    const step = this.#pairingStep()
    const name = this.around.state().mirror?.peer
    if (!step || !name || !this.#call(name)) return
    const isDue = () => this.#pairingStep() === step && this.around.state().mirror?.peer === name
    if (step === 'confirm') return yield* this.#confirm(name, isDue)
    yield
    yield* this.locked(() => this.#offer(name, isDue))
    for (let waits = 0; waits < 4; waits++) yield
  }

  get #image(): MirrorImage {
    return this.around.image()!
  }

  #isSealed(): boolean {
    return this.around.world.decide.isSealed(this.around.state(), this.#image)
  }

  #step(): PrimaryStep {
    const { world, server } = this.around
    const [state, image] = [this.around.state(), this.around.image()]
    if (!image || state.primary !== server.name) return 'wait'
    return world.decide[this.#isSealed() ? 'sealedStep' : 'primaryStep'](state, image.device, image.note)
  }

  #pairingStep(): 'confirm' | 'offer' | undefined {
    const step = this.#step()
    if (step === 'wait' || step === 'decline' || step === 'disconnect') return undefined
    if (step === 'confirm') return 'confirm'
    if (this.#isSealed()) return undefined
    return this.around.world.decide.mayOffer(this.around.state(), this.#image.device) ? 'offer' : undefined
  }

  #call(name: string): MirrorAgent | undefined {
    const { world, server, agentOf } = this.around
    const agent = agentOf(world.server(name))
    return world.canCall(server, world.server(name)) && agent.around.image() && !agent.isLocked ? agent : undefined
  }

  *#takeStep(caller: 'holder' | 'event'): Task {
    const { world, server, isPeerReachable } = this.around
    const [step, seen] = [this.#step(), this.around.state()]
    if (step === 'wait') return
    const { device, note } = this.#image
    const wasConnected = isConnected(device)
    yield
    if (step === 'disconnect') device.loseConnection('down')
    if (step === 'decline') yield* this.#store('decline', seen)
    if (step === 'fence' && (yield* this.#store('fence', seen))) note.aloneEpoch = seen.epoch
    if (step === 'resume' && device.isFrozen) {
      device.resume()
      world.note(server.name, 'resume')
    }
    if (step !== 'promote' || caller !== 'holder') return
    if (!wasConnected) device.loseConnection('down')
    if (wasConnected !== isConnected(device) || !device.promote(isPeerReachable())) return
    world.note(server.name, 'promote', `in epoch ${seen.epoch}, ${device.link}`)
    note.ticket = undefined
    this.isConfirmed = false
  }

  *#store(change: 'fence' | 'decline' | 'markCurrent', seen: VolumeState): Task<boolean> {
    const { world, server } = this.around
    const outcome = yield* world.update(server, (stored) => world.decide[change](stored, seen))
    if (outcome === 'stored') world.note(server.name, change)
    return outcome === 'stored'
  }

  *#offer(name: string, isDue: () => boolean): Task {
    if (!isDue()) return
    const { world, server } = this.around
    const { device, note } = this.#image
    const { epoch } = this.around.state()
    const secret = `${server.name}${world.nowMs}`
    this.isConfirmed = false
    device.loseConnection('down')
    yield
    const peer = this.#call(name)
    if (peer === undefined || !peer.#answerOffer(server.name, epoch, device, secret)) return
    yield
    if (device.isFrozen && note.peer === name) device.resume()
    note.peer = name
    yield
    device.listen(secret)
  }

  #answerOffer(from: string, epoch: number, { generations }: Drbd, secret: string): boolean {
    const { world, server, state, newDevice } = this.around
    const image = this.#image
    const { device } = image
    if (!world.decide.acceptsOffer(state(), { name: server.name, diskEpoch: image.epoch, device }, { from, epoch }))
      return false
    device.loseConnection('down')
    if (world.decide.hasDiverged(device, device.generations, generations)) world.note(server.name, 'divergence')
    if (![generations.current, ...generations.earlier].includes(device.generations.current)) image.device = newDevice()
    image.note = { ticket: secret, peer: from }
    image.device.listen(secret)
    world.note(server.name, 'offer accepted', `from ${from} in epoch ${epoch}`)
    return true
  }

  *#confirm(name: string, isDue: () => boolean): Task {
    if (!this.isConfirmed) {
      const { ticket } = this.#call(name)!.#image.note
      yield
      if (!isDue()) return
      yield
      const note = this.#call(name)?.around.image()?.note
      if (!note) return
      if (ticket && note.ticket === ticket && note.peer === this.around.server.name) {
        note.ticket = undefined
        this.around.world.note(name, 'ticket returned')
      }
      this.isConfirmed = true
    }
    yield* this.locked(() => this.#markCurrent(isDue))
  }

  *#markCurrent(isDue: () => boolean): Task {
    if (!isDue()) return
    const seen = this.around.state()
    this.#image.note.aloneEpoch = undefined
    if (seen.mirror?.state !== 'outdated') return
    yield
    yield* this.#store('markCurrent', seen)
  }
}
