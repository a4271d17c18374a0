/** One run: random faults and interleavings, then a healed world in which the volume must converge. */

import type { VolumeSpec } from '../../../../../../api/object/volume-kind.ts'
import { Random } from '../../../../../../test/random/random.ts'
import { Controller } from './controller.ts'
import { CopiedModel } from './copied.ts'
import { type Decisions, decisions } from './decisions.ts'
import { DisasterModel, MildDisasterModel } from './disasters.ts'
import { ForcedModel } from './forced.ts'
import { MirroredModel } from './mirrored.ts'
import { WaivedModel } from './waived.ts'
import { type Model, type Server, type Task, Violation, World } from './world.ts'

const faultyRounds = 500
const healedRounds = 1000
/** Convergence counts only if it lasts. */
const settledRounds = 20

export interface Outcome extends Pick<World, 'counts' | 'trace'> {
  violation?: Violation
}

const models = {
  copied: CopiedModel,
  mirrored: MirroredModel,
  forced: ForcedModel,
  waived: WaivedModel,
  disasters: DisasterModel,
  mild: MildDisasterModel,
}
export type Scenario = keyof typeof models

export function simulate(scenario: Scenario, seed: number, broken: Partial<Decisions> = {}): Outcome {
  const mode = ['mirrored', 'forced', 'waived'].includes(scenario) ? 'mirrored' : 'copied'
  const random = new Random(seed)
  const spec: VolumeSpec = {
    mode,
    sizeBytes: 2 ** 30,
    claim: { namespace: 'shop', name: 'data', uid: '1' },
    policy: {
      everySeconds: 60,
      copies: mode === 'copied' ? random.integer(1, 2) : 0,
      failover: 'auto',
      ...(mode === 'copied' && { allowsLoss: true }),
      maxLossSeconds: 30,
    },
  }
  const names = ['a', 'b', 'c', 'd'].slice(0, random.integer(2, mode === 'copied' ? 4 : 3))
  const world = new World(random, { ...decisions, ...broken }, spec, names)
  const { counts, trace } = world
  try {
    new Simulation(world, new models[scenario](world)).run()
    return { counts, trace }
  } catch (error) {
    if (error instanceof Violation) return { counts, trace, violation: error }
    throw error
  }
}

/** Returns how often each event happened. Throws at the first violation, with its seed and the events before it. */
export function simulateSeeds(scenario: Scenario, seeds: number): Record<string, number> {
  const totals: Record<string, number> = {}
  for (let seed = 1; seed <= seeds; seed++) {
    const { counts, trace, violation } = simulate(scenario, seed)
    if (violation) throw new Error([`seed ${seed}: ${violation.message}`, ...trace.slice(-60)].join('\n'))
    for (const [event, count] of Object.entries(counts)) totals[event] = (totals[event] ?? 0) + count
  }
  return totals
}

function* repeated(loop: () => Task): Task {
  for (;;) {
    yield* loop()
    yield
  }
}

class Simulation {
  readonly #controller: Controller
  readonly #leader: Task
  readonly #agents = new Map<Server, Task[]>()
  /** How likely each part is to advance in a round. A slow part is what opens a race. */
  readonly #speeds = new Map<object, number>()

  constructor(
    private readonly world: World,
    private readonly model: Model,
  ) {
    this.#controller = new Controller(world, model)
    world.restartAgent = (server) => this.#start(server)
    this.#leader = repeated(() => this.#controller.run())
    this.#heal()
  }

  run(): void {
    const { world, model } = this
    const faultRate = world.random.pick([0.03, 0.08, 0.2])
    for (let round = 0; round < faultyRounds; round++) {
      if (world.random.chance(faultRate)) this.#fault()
      if (model.disaster && world.random.chance(0.04))
        model.disaster(world.random.pick(world.servers), (server) => this.#powerOff(server, false))
      if (world.random.chance(0.03)) this.#speeds.clear()
      this.#round()
    }
    world.isHealed = true
    model.heal?.()
    world.late = model.lateServer?.()
    if (world.late) {
      world.isLateRemoved = world.random.chance(0.5)
      world.note(world.late.name, world.isLateRemoved ? 'node removed' : 'stays off')
      this.#powerOff(world.late, world.late.hasAgent && world.random.chance(0.5))
      this.#converge()
      world.late = undefined
    }
    this.#converge()
    if (model instanceof WaivedModel) this.#loseStandbyAndQuorum(model)
  }

  /** The primary must keep writing, also after a reboot. The third vote must then bring the automatic failover back. */
  #loseStandbyAndQuorum(model: WaivedModel): void {
    const { world } = this
    model.hasThirdVote = false
    this.#converge()
    const { primary, mirror } = world.stored
    if (mirror?.state !== 'current' || !world.server(primary).hasPod) return
    for (const server of world.servers) server.hasQuorum = false
    this.#powerOff(world.server(mirror.peer), false)
    for (const reboots of [world.random.chance(0.5), true]) {
      if (reboots) {
        this.#powerOff(world.server(primary), false)
        world.server(primary).revision = world.revisions.length - 1
        this.#start(world.server(primary))
      }
      for (let round = 0, before = world.acknowledged; world.acknowledged === before; round++) {
        if (round > healedRounds) throw new Violation('no convergence', 'the primary waits for its dead standby')
        this.#round()
      }
    }
    world.note(primary, 'wrote without quorum')
    model.hasThirdVote = true
    this.#converge()
  }

  #converge(): void {
    const { world, model } = this
    this.#heal()
    for (let round = 0, settled = 0; settled < settledRounds; round++) {
      this.#round()
      const obstacle = world.stored.handover && !world.late ? 'a handover is pending' : model.unsettled()
      settled = obstacle ? 0 : settled + 1
      if (obstacle && round > healedRounds) throw new Violation('no convergence', obstacle)
    }
  }

  #speedOf(part: object): number {
    if (this.world.isHealed) return 0.8
    if (!this.#speeds.has(part)) this.#speeds.set(part, this.world.random.pick([0.04, 0.4, 0.9, 0.9, 0.9]))
    return this.#speeds.get(part)!
  }

  #round(): void {
    const { world, model } = this
    const advances = (part: object) => world.random.chance(this.#speedOf(part))
    world.nowMs += 1000
    if (advances(this.#leader)) this.#leader.next()
    world.deliver(this.#speedOf(world))
    for (const server of world.servers) {
      if (server.isOn) model.tick(server)
      if (!server.hasAgent || !server.hasQuorum) server.readySinceMs = world.nowMs
      if (!server.hasAgent) continue
      if (server.hasQuorum && advances(server))
        server.revision = world.random.integer(server.revision, world.revisions.length - 1)
      for (const task of this.#agents.get(server)!) if (advances(task)) task.next()
    }
    model.check()
  }

  #fault(): void {
    const { world } = this
    const [server, other] = world.random.sample(world.servers, 2) as [Server, Server]
    const fault = world.random.pick([
      'cut',
      'isolation',
      'quorum loss',
      'agent crash',
      'power cut',
      'shutdown',
      'drain',
      'drain',
      'restart',
      'restart',
      'heal',
      'heal',
      'heal',
    ] as const)
    world.note(server.name, fault, fault === 'cut' ? other.name : '')
    if (fault === 'heal') this.#heal()
    if (fault === 'restart') this.#start(server)
    if (fault === 'drain') this.#controller.wanted = server.name
    if (fault === 'cut') world.cuts.add(server.name + other.name)
    if (fault === 'isolation') for (const { name } of world.servers) world.cuts.add(server.name + name)
    if (fault === 'isolation' || fault === 'quorum loss') server.hasQuorum = false
    if (fault === 'agent crash') server.hasAgent = false
    if (fault === 'power cut' || fault === 'shutdown') this.#powerOff(server, fault === 'shutdown' && server.hasAgent)
  }

  #powerOff(server: Server, isGraceful: boolean): void {
    this.model.powerOff(server, isGraceful)
    server.isOn = server.hasAgent = server.hasPod = false
    // The replica on disk may be behind what the agent had read.
    server.revision = Math.max(server.firstRevision, server.revision - this.world.random.below(3))
  }

  #start(server: Server): void {
    if (this.world.nowMs < (server.offUntilMs ?? 0) && !this.world.isHealed) return
    server.isOn = server.hasAgent = true
    this.#agents.set(server, this.model.loops(server).map(repeated))
  }

  #heal(): void {
    this.world.cuts.clear()
    for (const server of this.world.servers) {
      server.hasQuorum = true
      if (server === this.world.late) continue
      if (!server.hasAgent || !this.#agents.has(server)) this.#start(server)
    }
  }
}
