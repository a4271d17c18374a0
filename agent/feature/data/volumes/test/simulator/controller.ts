/** The leader's controllers and an administrator. Until the world heals, they act on stale states and wrong verdicts. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { NodeFacts, Nodes } from '../../decision/node-facts.ts'
import { replaceAfterMs } from '../../decision/placement.ts'
import type { HolderReport } from '../../holder/report.ts'
import { type Model, type Task, Violation, type World } from './world.ts'

const deadForMs = 45_000

export class Controller {
  /** The node on which a pod waits for the volume. */
  wanted: string | undefined

  constructor(
    private readonly world: World,
    private readonly model: Model,
  ) {}

  *run(): Task {
    const { world } = this
    const { random, decide, spec, isHealed } = world
    const revision = Math.max(0, world.revisions.length - 1 - (isHealed || random.chance(0.8) ? 0 : random.below(4)))
    const state = world.revisions[revision]!
    const nodes = this.#nodes()
    if (isHealed || this.wanted === state.primary) this.wanted = undefined
    const demand = { wanted: this.wanted, isUsed: this.wanted === undefined, isIdle: false }
    if (!nodes.has(state.primary)) return
    const isFailing = nodes.get(state.primary)!.health !== 'ready' && random.chance(0.7)
    const next = isFailing
      ? yield* this.#promote(state, nodes)
      : (decide.nextMove(state, spec, nodes, demand) ?? decide.place(state, spec, nodes, { peer: this.wanted }))
    if (next && !Bun.deepEquals(next, state)) world.propose('controller', revision, next)
  }

  #nodes(): Nodes {
    const { servers, random, isHealed, nowMs, late, isLateRemoved } = this.world
    const members = servers.filter((server) => server !== late || !isLateRemoved)
    const facts = members.map(({ name, hasAgent, hasQuorum, readySinceMs }): NodeFacts => {
      const isReady = isHealed ? name !== late?.name : random.chance(hasAgent && hasQuorum ? 0.99 : 0.3)
      const health = isReady ? 'ready' : random.pick(['away', 'dead', 'out-of-service'] as const)
      // A node may have been cut off for a while before the verdict.
      const awayMs = random.chance(0.05) ? replaceAfterMs({ health: 'away' }) : random.pick([30_000, 45_000, 90_000])
      const forMs = isReady ? nowMs - readySinceMs : awayMs
      return { name, health, forMs, deadForMs, isCordoned: false, modes: ['copied', 'mirrored'], freeBytes: 2 ** 40 }
    })
    return new Map(facts.map((node) => [node.name, node]))
  }

  *#promote(status: VolumeState, nodes: Nodes): Task<VolumeState | undefined> {
    const { world } = this
    const { random, decide, spec } = world
    const reports: HolderReport[] = world.servers.flatMap(
      (server) => (server.hasAgent && server.hasQuorum && this.model.report(server)) || [],
    )
    const { nowMs } = world
    const behind = new Map(world.servers.map((server) => [server.name, this.model.behindSinceMs?.(server, status)]))
    yield
    if (reports.length === 0) return undefined
    const result = random.chance(0.3)
      ? decide.promote(status, spec.mode, random.pick(reports))
      : decide.failOver([{ spec, status, reports }], nodes, nowMs)
    if (!result || 'refusal' in result) return undefined
    const { state, loss } = 'promoted' in result ? result.promoted[0]! : result
    if ('promoted' in result && nodes.get(status.primary)!.health === 'dead' && status === world.stored) {
      const lostSeconds = (nowMs - deadForMs - (behind.get(result.to) ?? nowMs)) / 1000
      if (lostSeconds > spec.policy.maxLossSeconds)
        throw new Violation('maxLoss', `${result.to} lacks the last ${lostSeconds} s before the verdict`)
      if (loss.kind === 'since-copy' && lostSeconds > (loss.lagSeconds ?? 0))
        throw new Violation('estimate', `${result.to} lacks ${lostSeconds} s, and not ${loss.lagSeconds} s`)
      world.note('controller', 'automatic failover')
    }
    if (loss.kind !== 'nothing') world.lossyStates.add(state)
    return state
  }
}
