import { existsSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { addressOf } from '../../../../network/address/address.ts'
import { ConntrackNetlink } from '../../../../network/netlink/conntrack.ts'
import { NftProgram, type PackedNft } from '../../../../network/nftables/nft-program.ts'
import type { Direction } from '../../../../network/nftables/raw-segments.ts'
import { tickle, tickleAttempts } from '../../../../network/nftables/tickle.ts'
import type { Handover } from '../handover/carriers.ts'
import { connectionsIn, PageWriter } from '../handover/connection-pages.ts'
import { type DeviceForwarding, forwardingScript } from '../handover/forwarding-rules.ts'
import type { StoredConnections } from '../handover/stored-connections.ts'
import type { Responder } from './responder.ts'

/** The least time between two readings of the conntrack table. It grows with the table, to use at most 2 % of a core. */
const minScanIntervalMs = 1000
const scanCostFactor = 50
/** How often the table is read to remove ended connections, after new ones have opened or the address has moved on. */
const rescanMs = 30_000
/** An announcement waits at most this long for the forwarding rules. Loading them starts a process, which is slow on a busy server. */
const maxRulesWaitMs = 3000
/** A new process hears all carriers within this time. Until then, the rules of its predecessor stay. */
const startMs = 1500
const retryMs = 10_000
/** Bids are sent between two batches. */
const batchSize = 500
/** Linux responds to a tickle at most twice a second on each connection. */
const tickleIntervalMs = 600

export interface KernelOptions {
  table: string
  nft?: PackedNft
}

export const setForwarding = ({ table, nft }: KernelOptions, forwardings: readonly DeviceForwarding[]): Promise<void> =>
  new NftProgram(nft).run(forwardingScript(table, forwardings, existsSync('/proc/net/if_inet6')))

/** Lists this node's connections for its successors, and forwards or resets the connections of its predecessors. */
export class ConnectionHandover {
  /** Why the last change of the rules failed. */
  problem: string | undefined
  /** While a long list is being read or reset, the caller's loop must not block. */
  busyTasks = 0
  readonly #conntrack = new ConntrackNetlink()
  readonly #startedMs = performance.now()
  #scan: Promise<void> | undefined
  #scannedMs = Number.NEGATIVE_INFINITY
  #scanIntervalMs = minScanIntervalMs
  /** Undefined while the kernel's rules are unknown. */
  #applied: DeviceForwarding[] | undefined
  #applying: { sinceMs: number; done: Promise<void> } | undefined
  #wanted: DeviceForwarding[] = []
  #retryAtMs = 0

  constructor(
    private readonly wires: () => Iterable<[device: number, Responder]>,
    private readonly kernel: () => KernelOptions,
    private readonly stored: StoredConnections,
  ) {}

  get isApplying(): boolean {
    return this.#applying !== undefined
  }

  get isWorking(): boolean {
    return this.isApplying || this.busyTasks > 0
  }

  /** Clients that are told of a move too early would have their connections reset. */
  mayAnnounce(address: string, nowMs: number): boolean {
    this.#decide(nowMs)
    const concerns = (one: DeviceForwarding) => one.address === address
    if (this.#applying === undefined || nowMs - this.#applying.sinceMs >= maxRulesWaitMs) return true
    return !this.#wanted.some(concerns) || this.#applied?.some(concerns) === true
  }

  step(nowMs: number): void {
    this.#decide(nowMs)
    const wires = [...this.wires()].map(([, wire]) => wire)
    this.stored.writeIfDue(nowMs)
    this.#resetStored(wires)
    const hasHandedOver = ({ pages, election }: Responder) => pages.addresses.some((one) => !election.holds(one))
    const ageMs = nowMs - this.#scannedMs
    const isDue = wires.some(
      (wire) => wire.own.isIncomplete || (ageMs >= rescanMs && (wire.own.hasRecent || hasHandedOver(wire))),
    )
    if (isDue && ageMs >= this.#scanIntervalMs && this.#scan === undefined) void this.list(false)
  }

  /** Reads this node's connections now. With `isFinal`, the successors reset their clients at once. */
  async list(isFinal: boolean): Promise<void> {
    while (this.#scan) await this.#scan
    this.#scan = this.#busy(this.#read(isFinal)).finally(() => {
      this.#scan = undefined
    })
    await this.#scan
  }

  async removeRules(): Promise<void> {
    await this.#applying?.done
    if (this.#applied?.length !== 0) await this.#apply([])
  }

  #decide(nowMs: number): void {
    const resets: Handover['resets'] = []
    this.#wanted = [...this.wires()].flatMap(([device, { carriers, election }]) => {
      const handover = carriers.decide((address) => election.holds(address), election.contact.returnedMs, nowMs)
      resets.push(...handover.resets)
      for (const address of handover.orphaned) election.standIn(address, nowMs)
      return handover.forwardings.map((forwarding) => ({ ...forwarding, device }))
    })
    const isEarly = this.#wanted.length === 0 && nowMs - this.#startedMs < startMs
    if (!this.#applying && !isEarly && nowMs >= this.#retryAtMs && !Bun.deepEquals(this.#wanted, this.#applied)) {
      const done = this.#apply(this.#wanted).finally(() => {
        this.#applying = undefined
      })
      this.#applying = { sinceMs: nowMs, done }
    }
    for (const reset of resets) void this.#reset(reset)
  }

  /** Any node can send the tickles, as soon as some node holds the address and resets the responses. */
  #resetStored(wires: readonly Responder[]): void {
    const { pending } = this.stored
    for (const [address] of pending.size > 0 ? wires.flatMap(({ election }) => election.holders()) : []) {
      const pages = pending.get(address)
      if (pages) void this.#reset({ address, pages })
      pending.delete(address)
    }
  }

  async #apply(forwardings: DeviceForwarding[]): Promise<void> {
    try {
      await setForwarding(this.kernel(), forwardings)
      this.#applied = forwardings
      this.problem = undefined
    } catch (error) {
      this.problem = (error as Error).message
      this.#retryAtMs = performance.now() + retryMs
    }
  }

  /** A client responds to the tickle, and this node, which does not know the connection, resets it. */
  async #reset({ address, pages }: Handover['resets'][number]): Promise<void> {
    const own = addressOf(address)
    const send = async (attempt: number) => {
      const directions = connectionsIn(pages, address).map(({ client, clientPort, port }) => ({
        from: { address: own, port },
        to: { address: client, port: clientPort },
      }))
      const batch: Direction[] = []
      for (const direction of directions) {
        if (batch.push(direction) < batchSize) continue
        tickle(batch.splice(0), attempt)
        await nextTurn()
      }
      tickle(batch, attempt)
    }
    for (let attempt = 0; attempt < tickleAttempts && pages.length > 0; attempt++) {
      await this.#applying?.done
      await this.#busy(send(attempt))
      await Bun.sleep(tickleIntervalMs)
    }
  }

  async #read(isFinal: boolean): Promise<void> {
    const wires = [...this.wires()].map(([, wire]) => wire)
    for (const { own } of wires) own.isIncomplete = false
    const addresses = wires.flatMap(({ election }) => election.states.map(({ address }) => address))
    const writers = new Map(addresses.map((address) => [addressOf(address).toHex(), new PageWriter()]))
    const cpuBefore = process.cpuUsage()
    this.#scannedMs = performance.now()
    let count = 0
    for (const flow of this.#conntrack.scan()) {
      if (flow)
        writers
          .get(flow.destination.toHex())
          ?.add({ client: flow.source, clientPort: flow.sourcePort, port: flow.destinationPort })
      if (++count % batchSize === 0) await nextTurn()
    }
    const { user, system } = process.cpuUsage(cpuBefore)
    this.#scanIntervalMs = Math.max(minScanIntervalMs, (scanCostFactor * (user + system)) / 1000)
    const read = new Map(addresses.map((address) => [address, writers.get(addressOf(address).toHex())!.pages]))
    this.stored.set(read)
    for (const { own, pages } of wires) {
      own.replace(read, this.#scannedMs)
      for (const address of addresses) pages.set(address, own.pagesOf(address), isFinal)
    }
  }

  async #busy(task: Promise<void>): Promise<void> {
    this.busyTasks++
    try {
      await task
    } catch (error) {
      this.problem = (error as Error).message
    } finally {
      this.busyTasks--
    }
  }
}
