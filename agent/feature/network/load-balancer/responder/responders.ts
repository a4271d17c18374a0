import { waitForInput } from '../../../../network/netlink/libc.ts'
import { heartbeatMs, type SeatState } from '../election/election.ts'
import type { StoredConnections } from '../handover/stored-connections.ts'
import { type AgentState, wishDuring } from './agent-absence.ts'
import { ConnectionHandover } from './connection-handover.ts'
import type { ResponderOrder, ResponderReport } from './files.ts'
import { Responder } from './responder.ts'

/** How long to block while nft runs or pages are being sent. */
const shortWaitMs = 5

/** The responders of all interfaces, and the handover of their connections. */
export class Responders {
  /** By interface index. */
  readonly #wires = new Map<number, Responder>()
  readonly #hardware = new Map<number, string>()
  readonly handover: ConnectionHandover
  #order: ResponderOrder
  #state: AgentState = 'present'
  #faults: ResponderReport['faults'] = []

  constructor(order: ResponderOrder, stored: StoredConnections) {
    this.#order = order
    this.handover = new ConnectionHandover(
      () => this.#wires,
      () => this.#order,
      stored,
    )
  }

  get seats(): Record<number, SeatState[]> {
    return Object.fromEntries(this.#wires.entries().map(([index, { election }]) => [index, election.states]))
  }

  get hasUnsentPages(): boolean {
    return this.#wires.values().some(({ pages }) => pages.hasUnsent)
  }

  get carriesConnections(): boolean {
    return this.#wires.values().some(({ pages }) => pages.addresses.length > 0)
  }

  apply(order: ResponderOrder, state: AgentState, nowMs: number): void {
    const { node, isFallback, apiAddresses } = order
    const keys = order.keys.map((key) => Buffer.from(key, 'hex'))
    this.#order = order
    this.#state = state
    this.#faults = []
    for (const [index, wire] of this.#wires) {
      if (order.wires.some((one) => one.index === index && one.hardware === this.#hardware.get(index))) continue
      wire.withdraw(nowMs)
      wire.close()
      this.#wires.delete(index)
    }
    for (const { index, name, hardware, wishes, ...hops } of order.wires) {
      const wire = this.#wires.getOrInsertComputed(
        index,
        () => new Responder(index, { node, hardware }, keys, isFallback),
      )
      this.#hardware.set(index, hardware)
      wire.keys = keys
      wire.commonKey = Buffer.from(order.commonKey, 'hex')
      wire.siblings = order.wires.map((one) => one.hardware)
      try {
        wire.wish({ ...hops, wishes: wishes.map((wish) => wishDuring(state, wish, apiAddresses)) }, nowMs)
      } catch (error) {
        this.#faults.push([name, (error as Error).message])
      }
    }
  }

  inherit(seats: Record<number, SeatState[]>): void {
    for (const [index, { election }] of this.#wires) election.inherit(seats[index] ?? [])
  }

  step(nowMs: number): void {
    for (const wire of this.#wires.values()) {
      if (this.#state !== 'present') wire.election.restartProbation(nowMs)
      wire.step(nowMs, (address) => this.handover.mayAnnounce(address, nowMs))
    }
    this.handover.step(nowMs)
  }

  /** Blocks on the sockets, which Bun's event loop cannot poll, until a neighbour asks or the next bid is due. */
  wait(): void {
    if (this.handover.busyTasks > 0) return
    const wires = [...this.#wires.values()]
    const limitMs = this.handover.isApplying || this.hasUnsentPages ? shortWaitMs : heartbeatMs
    const waitMs = Math.min(limitMs, ...wires.map(({ election }) => election.nextBeatMs - performance.now()))
    waitForInput(
      wires.flatMap(({ urgentSockets }) => urgentSockets),
      Math.max(0, Math.ceil(waitMs)),
    )
  }

  report(nowMs: number): Pick<ResponderReport, 'holders' | 'isolated' | 'strangers' | 'faults' | 'handoverProblem'> {
    const wires = [...this.#wires.values()]
    return {
      holders: wires.flatMap(({ election }) => election.holders()),
      isolated: wires.flatMap(({ election }) =>
        election.contact.isIsolated(nowMs) ? election.states.map(({ address }) => address) : [],
      ),
      strangers: wires.flatMap((wire) => wire.strangers(nowMs)),
      faults: this.#faults,
      handoverProblem: this.handover.problem,
    }
  }

  /** Sends nothing, so the addresses stay with this interface for as long as another process bids for it. */
  close(): void {
    for (const wire of this.#wires.values()) wire.close()
    this.#wires.clear()
  }
}
