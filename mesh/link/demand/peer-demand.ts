import type { Logger } from '../../logger/logger.ts'
import { type DialOptions, PeerDials } from '../dial/peer-dials.ts'
import type { Link } from '../link.ts'
import type { LinkStatus } from '../links.ts'
import type { OpenConnection } from '../open-connection.ts'
import type { Connection, LinkTransport } from '../transport.ts'
import { Demand, type DemandKind, openingMs } from './demand.ts'
import { LinkReport } from './link-report.ts'

/** A direct path is tried again after this much traffic without one. A failed attempt costs at most 3 % of that. */
const improveEveryBytes = 4 * 1024 * 1024

export interface DemandOptions extends DialOptions {
  isStanding: boolean
  log: Logger
  /** The link's state or path has changed. */
  changed(): void
}

interface DemandOwner {
  active(): { open: OpenConnection; transport: LinkTransport | undefined } | undefined
  isPending(transport: LinkTransport): boolean
  opened(connection: Connection, transport: LinkTransport): void
  /** Asks for a call of `advance` after the present call, and for a timer at `deadlineMs`. */
  wake(): void
}

/** Applies the plan and the holds to one link: tells the link whether it is wanted, dials, and keeps its status. */
export class PeerDemand {
  readonly dials: PeerDials
  readonly report: LinkReport
  /** When `advance` has something to do. */
  deadlineMs = Number.POSITIVE_INFINITY
  readonly #options: DemandOptions
  readonly #link: Link
  readonly #owner: DemandOwner
  readonly #demand: Demand
  #improveAtBytes = improveEveryBytes
  #isPlanned = false
  #wasConnected = false
  #isClosed = false

  constructor(options: DemandOptions, link: Link, owner: DemandOwner) {
    this.#options = options
    this.#link = link
    this.#owner = owner
    this.#demand = new Demand(options.isStanding)
    this.report = new LinkReport(options.peer, options.clock)
    this.dials = new PeerDials(options, {
      isAbsent: () => this.#demand.isAbsent,
      isPending: owner.isPending,
      opened: owner.opened,
      failed: () => {
        if (link.active !== undefined) return
        this.#demand.dialFailed(this.#nowMs())
        this.#updateSoon()
      },
    })
  }

  status(): LinkStatus {
    const link = this.#link
    this.report.rttMs = link.active?.keepAlive.rttMs ?? this.report.rttMs
    return this.report.status({
      resentBytes: link.session?.resentBytes ?? 0,
      lostPackets: this.#owner.active()?.open.lostPackets,
      wayChanges: link.wayChanges,
      lastError: this.dials.lastError ?? link.lastError,
    })
  }

  plan(isStanding: boolean, isAbsent: boolean): void {
    const demand = this.#demand
    if (this.#isPlanned && isStanding === demand.isStanding && isAbsent === demand.isAbsent) return
    this.#isPlanned = true
    if (demand.isAbsent && !isAbsent) this.dials.retrySoon()
    demand.plan(isStanding, isAbsent, this.#nowMs())
    this.update()
    this.#owner.wake()
  }

  hold(kind: 'held' | 'leg'): void {
    this.#demand.hold(kind, this.#nowMs())
    // Holding a link that is open and wanted changes nothing, and is frequent.
    if (this.#link.active !== undefined && this.#link.isWanted) return
    this.#link.isWanted = true
    this.#updateSoon()
  }

  release(kind: 'held' | 'leg'): void {
    const nowMs = this.#nowMs()
    this.#demand.release(kind, nowMs)
    if (this.#link.active === undefined || this.#demand.deadlineMs(nowMs) < this.deadlineMs) this.#updateSoon()
  }

  networkChanged(): void {
    this.dials.networkChanged(this.#link.active === undefined ? this.#dialReason() !== undefined : this.#link.isWanted)
  }

  sessionEnded(isIdle: boolean): void {
    if (isIdle) this.#wasConnected = false
  }

  close(): void {
    this.#isClosed = true
    this.dials.unconnected(undefined)
  }

  advance(): void {
    if (this.#nowMs() >= this.deadlineMs) this.update()
    const bytes = this.report.sentBytes + this.report.receivedBytes
    if (bytes < this.#improveAtBytes) return
    this.#improveAtBytes = bytes + improveEveryBytes
    const active = this.#owner.active()
    const kind = active?.open.connection.pathKind ?? 'udp'
    if (kind !== 'udp') this.dials.improve(kind === 'websocket' ? active!.transport : undefined)
  }

  /** Brings the link's demand, the dials and the status up to date. */
  update(): void {
    if (this.#isClosed) return
    const nowMs = this.#nowMs()
    this.#link.isWanted = this.#demand.isWanted(nowMs)
    this.deadlineMs = Number.POSITIVE_INFINITY
    const isChanged = this.#owner.active() === undefined ? this.#updateUnconnected(nowMs) : this.#updateConnected()
    this.deadlineMs = Math.min(this.deadlineMs, this.#demand.deadlineMs(nowMs))
    if (!isChanged) return
    const { peer, state, isIdle, way, via, lastError } = this.status()
    this.#options.log.debug('a link changed', { peer, state, isIdle, way, via, reason: lastError })
    this.#options.changed()
  }

  #updateConnected(): boolean {
    const { open, transport } = this.#owner.active()!
    const { pathKind: way, via, host } = open.connection
    const { id, isLocal } = this.#link.active!
    this.#wasConnected = true
    this.#demand.connected()
    this.dials.connected(open.connection, transport, this.#link.isWanted)
    const state = { state: 'connected', isLocal, way, via, host } as const
    return this.report.connected(id, state, this.#demand.isStanding, this.#link.session?.peer.process)
  }

  #updateUnconnected(nowMs: number): boolean {
    if (this.#wasConnected) {
      this.#demand.lost(nowMs)
      if (!this.status().isLocal) for (const transport of this.#options.transports) transport.pathLost?.()
    }
    this.#wasConnected = false
    const reason = this.#dialReason()
    if (this.#demand.hasTimedOut(nowMs)) this.dials.lastError ??= `not reached in ${openingMs / 1000} s`
    const isChanged = this.report.unconnected(this.#demand.unconnected(reason, nowMs), this.#demand.hasLegFailed(nowMs))
    this.dials.unconnected(reason)
    return isChanged
  }

  #dialReason(): DemandKind | undefined {
    return this.#demand.dialReason(this.#link.session !== undefined, this.#nowMs())
  }

  /** Not within the present call, whose caller may be a transport or a watcher of the status. */
  #updateSoon(): void {
    this.deadlineMs = Number.NEGATIVE_INFINITY
    this.#owner.wake()
  }

  #nowMs(): number {
    return this.#options.clock.monotonicMs()
  }
}
