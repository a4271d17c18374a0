import type { Configuration } from '../../configuration.ts'
import type { Effects } from '../../effects.ts'
import type { NodeId } from '../../entry.ts'
import type { Message } from '../../message.ts'
import type { Paths } from '../../options.ts'
import { Raft } from '../../raft.ts'
import { Refusal } from '../../refusal.ts'
import type { DeadlineTimer } from '../../timer/deadline-timer.ts'
import type { Schedule } from '../simulator/schedule.ts'
import { virtualTimer } from '../simulator/timer.ts'
import type { Line } from './line.ts'

export const tickMs = 100
const syncMs = 10

/** What a site needs from the cluster around it. */
export interface Surroundings {
  readonly schedule: Schedule
  random(): number
  paths(id: NodeId): Paths
  send(message: Message): void
  /** Runs `arrive` at the other site when a datagram gets there. */
  carry(from: NodeId, to: NodeId, kind: string, arrive: (site: Site) => void): void
}

/** A node with the real timer, a disk that never fails, and a model of the driver's forwarding of proposals. */
export class Site {
  readonly raft: Raft
  isOff = false
  readonly #world: Surroundings
  readonly #timer: DeadlineTimer
  #stalledUntilMs = 0
  #backlog: (() => void)[] = []
  #syncedMs = 0
  #leader: NodeId | null = null
  readonly #writes = new Set<{ mayWait: boolean; done(): void }>()
  readonly #appended = new Map<number, () => void>()
  #reads: (() => void)[] = []

  constructor(
    world: Surroundings,
    readonly id: NodeId,
    configuration: Configuration,
    public line: Line,
  ) {
    this.#world = world
    const base = { index: 0, term: 0, configuration }
    this.raft = new Raft({ id, base, random: () => world.random(), paths: world.paths(id) })
    const due = (): void => this.run(() => this.#timer.tick(), true)
    this.#timer = virtualTimer(this.raft, world.schedule, { tickMs, due })
    this.run(() => {})
  }

  /** After a stall the overdue timer runs before the inbox is read. */
  run(act: (raft: Raft) => void, isTimer = false): void {
    if (this.isOff) return
    if (this.#world.schedule.nowMs < this.#stalledUntilMs) {
      this.#backlog[isTimer ? 'unshift' : 'push'](() => this.run(act, isTimer))
      return
    }
    this.#timer.pass()
    act(this.raft)
    for (let effects = this.raft.takeEffects(); effects; effects = this.raft.takeEffects()) this.#handle(effects)
    this.#timer.arm()
  }

  stall(durationMs: number): void {
    const { schedule } = this.#world
    this.#stalledUntilMs = schedule.nowMs + durationMs
    schedule.after(durationMs, () => {
      for (const act of this.#backlog.splice(0)) act()
    })
  }

  /** Turns the node on again. It keeps its log and term, and no longer leads. */
  restart(): void {
    const { state, election } = this.raft.parts
    election.becomeFollower(state.term, null)
    state.sendNow.length = 0
    this.#timer.stop()
    this.isOff = false
    this.run((raft) => {
      for (const peer of state.peers) raft.reachable(peer)
    })
  }

  write(done: () => void = () => {}, mayWait = false): void {
    this.run((raft) => {
      const write = {
        mayWait,
        done: (): void => {
          if (!this.#writes.delete(write)) return
          raft.setProposing(this.id, this.#writes.size > 0)
          done()
        },
      }
      this.#writes.add(write)
      raft.setProposing(this.id, true)
      this.#forward(write)
    })
  }

  read(done: () => void): void {
    this.run((raft) => {
      raft.readIndex()
      this.#reads.push(done)
    })
  }

  #forward({ mayWait, done }: { mayWait: boolean; done(): void }): void {
    const { id } = this
    const leader = this.#leader
    if (leader === null) return
    if (leader === id) {
      this.#append(mayWait, done)
      return
    }
    const committed = ({ raft }: Site): void => {
      raft.proposalCommitted(leader)
      done()
    }
    this.#world.carry(id, leader, 'proposal', (site) => {
      site.raft.setProposing(id, true)
      site.#append(mayWait, () => {
        site.raft.setProposing(id, false)
        site.raft.proposalCommitted(id)
        this.#world.carry(leader, id, 'outcome', committed)
      })
    })
  }

  #append(mayWait: boolean, committed: () => void): void {
    const position = this.raft.propose(new Uint8Array(), mayWait)
    if (!(position instanceof Refusal)) this.#appended.set(position.index, committed)
  }

  #handle({ sendNow, persist, send, sequence, apply, reads, feed, leadership }: Effects): void {
    const { schedule } = this.#world
    for (const message of sendNow) this.#world.send(message)
    if (persist !== undefined || send.length > 0) {
      this.#syncedMs = Math.max(this.#syncedMs, schedule.nowMs + (persist === undefined ? 0 : syncMs))
      schedule.after(this.#syncedMs - schedule.nowMs, () =>
        this.run((raft) => {
          for (const message of send) this.#world.send(message)
          if (persist !== undefined) raft.persisted(sequence)
        }),
      )
    }
    for (const { index } of apply) {
      this.raft.applied(index)
      this.#appended.get(index)?.()
      this.#appended.delete(index)
    }
    if (reads !== undefined) for (const done of this.#reads.splice(0)) done()
    if (feed === 'elsewhere') this.raft.beginFeed()
    if (leadership === undefined || leadership.leader === this.#leader) return
    this.#leader = leadership.leader
    this.#appended.clear()
    for (const write of this.#writes) this.#forward(write)
  }
}
