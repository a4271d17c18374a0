import { Random } from '../../../../test/random/random.ts'
import type { NodeId } from '../../entry.ts'
import { isRoutine, type Message } from '../../message.ts'
import type { Paths } from '../../options.ts'
import type { Raft } from '../../raft.ts'
import { Schedule } from '../simulator/schedule.ts'
import { type Line, roundTripBetween, Stream } from './line.ts'
import { Site, type Surroundings, tickMs } from './site.ts'

const pulseMs = 15_000
const maxRoutineDelayMs = 3000

export interface SitesOptions {
  seed: number
  voters?: number
  roundTripMs: number
  /** Breaks each node's core on purpose. */
  patch?(raft: Raft): void
}

/** Voters and two fed learners on realistic lines and with the real timing constants, in virtual time. It checks timing, not safety. */
export class Sites implements Surroundings {
  readonly schedule = new Schedule()
  readonly chance: Random
  readonly all: Site[] = []
  /** Datagrams since the cluster settled, as `from>to kind`. */
  sent: string[] = []
  /** Sites whose line is down. */
  readonly cut = new Set<NodeId>()
  readonly #streams = new Map<string, Stream>()

  constructor({ seed, voters: count = 3, roundTripMs, patch }: SitesOptions) {
    this.chance = new Random(seed)
    const voters = Array.from({ length: count }, (_, index) => `v${index + 1}`)
    const configuration = { voters, outgoing: [], learners: ['l1', 'l2'] }
    for (const id of [...voters, ...configuration.learners]) {
      this.all.push(new Site(this, id, configuration, { roundTripMs, loss: 0, queueMs: 0.5 }))
    }
    for (const site of this.all) {
      patch?.(site.raft)
      site.raft.setElectionTicks(Math.max(10, Math.ceil((10 * roundTripMs) / tickMs)))
    }
    this.every(pulseMs, () => this.leader?.run((raft) => raft.pulse()))
    this.run(4 * pulseMs + 5000)
    this.sent = []
  }

  get leader(): Site | undefined {
    return this.all.find(({ isOff, raft }) => !isOff && raft.parts.state.role === 'leader')
  }

  get followers(): Site[] {
    return this.all.filter((site) => site.id.startsWith('v') && site !== this.leader)
  }

  get term(): number {
    return Math.max(...this.all.map(({ raft }) => raft.parts.state.term))
  }

  site(id: NodeId): Site {
    return this.all.find((site) => site.id === id)!
  }

  /** Returns the time that passed. */
  run(durationMs: number, isDone?: () => boolean): number {
    const { nowMs } = this.schedule
    this.schedule.runUntil(nowMs + durationMs, isDone)
    return this.schedule.nowMs - nowMs
  }

  every(intervalMs: number | (() => number), act: () => void): void {
    this.schedule.after(typeof intervalMs === 'number' ? intervalMs : intervalMs(), () => {
      act()
      this.every(intervalMs, act)
    })
  }

  setLine(site: Site, line: Partial<Line>): void {
    site.line = { ...site.line, ...line }
  }

  random(): number {
    return this.chance.next()
  }

  paths(id: NodeId): Paths {
    return {
      roundTripTicks: (node) => {
        const [a, b] = [this.site(id)?.line, this.site(node)?.line]
        return a && b && (roundTripBetween(a, b) + a.queueMs + b.queueMs) / tickMs
      },
    }
  }

  send(message: Message): void {
    const { from, to, type } = message
    const carry = (kind: string): void => this.carry(from, to, kind, ({ raft }) => raft.step(message))
    if (isRoutine(message)) this.schedule.after(this.random() * maxRoutineDelayMs, () => carry(`routine ${type}`))
    else carry(type)
  }

  carry(from: NodeId, to: NodeId, kind: string, arrive: (site: Site) => void): void {
    const key = `${from}>${to}`
    this.sent.push(`${key} ${kind}`)
    if (this.cut.has(from) || this.cut.has(to)) return
    const stream = this.#streams.get(key) ?? new Stream(this.chance)
    this.#streams.set(key, stream)
    const site = this.site(to)
    const { nowMs } = this.schedule
    const arrivalMs = stream.arrivalMs(nowMs, this.site(from).line, site.line)
    this.schedule.after(arrivalMs - nowMs, () => site.run(() => arrive(site)))
  }
}
