import type { Logger } from '../logger/logger.ts'
import { Channels } from './channels.ts'
import type { DatagramPath } from './datagram-path.ts'
import { type DemandOptions, PeerDemand } from './demand/peer-demand.ts'
import { closeQuietly } from './first-to-open.ts'
import { Link } from './link.ts'
import type { LinkEffect } from './link-effect.ts'
import type { LinkStatus, PeerAddresses, PeerKey, Protocol, Role } from './links.ts'
import { OpenConnection } from './open-connection.ts'
import type { PathTraits } from './open-path.ts'
import type { Connection, LinkTransport } from './transport.ts'

/** How long the last frames of a connection may take. On a slow path they may need a retransmission. */
const endTimeoutMs = { running: 5000, stopping: 1000 }

interface PeerOptions extends DemandOptions {
  self: PeerKey
  /** The role of the other end. */
  role: Role
  /** Of this process: 16 random bytes in hex. */
  process: string
  protocols: readonly Protocol[]
  giveUpMs: number
  log: Logger
  receivedNotice?(text: string): void
}

/** The shell of one link: connections, the timer and channels around the pure state machine. */
export class Peer {
  readonly #options: PeerOptions
  readonly #link: Link
  readonly #demand: PeerDemand
  readonly #connections = new Map<number, { open: OpenConnection; transport: LinkTransport | undefined }>()
  #channels: Channels | undefined
  #nextPath = 0
  #timer: ReturnType<typeof setTimeout> | undefined
  #timerAtMs = Number.POSITIVE_INFINITY
  #isPumpPlanned = false
  #isSendPlanned = false
  #isRunning = false
  #isClosed = false

  /** Nothing is dialled before the first call of `plan`. */
  constructor(options: PeerOptions) {
    this.#options = options
    this.#link = new Link(options)
    this.#demand = new PeerDemand(options, this.#link, {
      active: () => this.#connections.get(this.#link.active?.id ?? -1),
      isPending: (transport) => this.#isPending(transport),
      opened: (connection, transport) => this.take(connection, transport),
      wake: () => this.#sendSoon(),
    })
  }

  get role(): Role {
    return this.#options.role
  }

  status(): LinkStatus {
    return this.#demand.status()
  }

  get datagramPath(): DatagramPath | undefined {
    return this.#active()?.datagramPath
  }

  set addresses(addresses: PeerAddresses) {
    this.#demand.dials.addresses = addresses
  }

  plan(isStanding: boolean, isAbsent: boolean): void {
    this.#demand.plan(isStanding, isAbsent)
  }

  hold(kind: 'held' | 'leg'): void {
    this.#demand.hold(kind)
  }

  release(kind: 'held' | 'leg'): void {
    this.#demand.release(kind)
  }

  /** Takes over a connection, whoever dialled. */
  take(connection: Connection, transport?: LinkTransport): void {
    if (this.#isClosed) {
      closeQuietly(connection.stream)
      return
    }
    const id = this.#nextPath++
    const open = new OpenConnection(connection, {
      received: (bytes) => {
        this.#demand.report.receivedBytes += bytes.length
        this.#link.receive(id, bytes, this.#nowMs())
        this.#run()
        this.#planPump()
      },
      drained: () => {
        if (id === this.#link.active?.id) this.#pump()
      },
      doubted: () => {
        if (id === this.#link.active?.id) this.#link.doubt(this.#nowMs())
        this.#planPump()
      },
      lost: (reason) => {
        this.#connections.delete(id)
        this.#link.lost(id, reason, this.#nowMs())
        this.#pump()
      },
    })
    this.#connections.set(id, { open, transport })
    this.#link.open(id, this.#traitsOf(connection), this.#nowMs())
    this.#pump()
  }

  pathChanged(connection: Connection): void {
    for (const [id, { open }] of this.#connections) {
      if (open.connection === connection) this.#link.pathChanged(id, this.#traitsOf(connection), this.#nowMs())
    }
    this.#pump()
  }

  /** It may be found now: no more waiting where there is no connection. */
  retrySoon(): void {
    this.#demand.dials.retrySoon()
  }

  networkChanged(): void {
    this.#link.doubt(this.#nowMs())
    this.#demand.networkChanged()
    this.#pump()
  }

  /** Ends the session and everything else; resolves when the peer was told why, or cannot be. */
  async close(reason: string): Promise<void> {
    this.#isClosed = true
    this.#demand.close()
    const open = [...this.#connections.values()].map((connection) => connection.open)
    this.#link.end(reason)
    this.#run()
    clearTimeout(this.#timer)
    await Promise.all(open.map(({ closed }) => closed))
  }

  #nowMs(): number {
    return this.#options.clock.monotonicMs()
  }

  #active(): OpenConnection | undefined {
    return this.#connections.get(this.#link.active?.id ?? -1)?.open
  }

  #traitsOf({ pathKind: kind, host, from, isCircuit }: Connection): PathTraits {
    const address = kind === 'relayed' ? undefined : (host ?? from)
    const isLocal = address !== undefined && this.#options.isLocalAddress(address)
    return { kind, isCircuit, isLocal, isIpv6: address?.includes(':') }
  }

  #isPending(transport: LinkTransport): boolean {
    for (const [id, connection] of this.#connections) {
      if (connection.transport === transport && !this.#link.isAttached(id)) return true
    }
    return false
  }

  /** At the end of the turn: what comes in one turn is answered by one acknowledgement. */
  #planPump(): void {
    if (this.#isPumpPlanned) return
    this.#isPumpPlanned = true
    setImmediate(() => {
      this.#isPumpPlanned = false
      this.#pump()
    })
  }

  /** Hands the way in use what it has room for, and does what is due. */
  #pump(): void {
    if (this.#isRunning) {
      this.#planPump()
      return
    }
    this.#run()
    this.#demand.advance()
    // Watchers of the status may have ended the session.
    this.#run()
    const nowMs = this.#nowMs()
    const active = this.#active()
    if (active !== undefined) {
      for (;;) {
        const frame = this.#link.take(active.waiting, nowMs)
        if (frame === undefined) break
        this.#demand.report.sentBytes += active.write(frame, this.#link.acknowledgement)
      }
      this.#channels?.drained()
    }
    this.#link.advance(nowMs, active?.delivery)
    this.#run()
    this.#arm()
  }

  /** Carries out what the link asks for; what that brings about as well. */
  #run(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    try {
      for (let effects = this.#link.takeEffects(); effects.length > 0; effects = this.#link.takeEffects()) {
        for (const effect of effects) this.#do(effect)
      }
    } finally {
      this.#isRunning = false
    }
  }

  #do(effect: LinkEffect): void {
    switch (effect.kind) {
      case 'write': {
        const connection = this.#connections.get(effect.path)?.open
        const bytes = connection?.write(effect.frame, effect.acknowledgement)
        this.#demand.report.sentBytes += bytes ?? 0
        return
      }
      case 'close':
        this.#connections.get(effect.path)?.open.end(endTimeoutMs[this.#isClosed ? 'stopping' : 'running'])
        this.#connections.delete(effect.path)
        return
      case 'opened':
        this.#opened()
        return
      case 'message':
        this.#channels?.received(effect.protocol, effect.message)
        return
      case 'closed': {
        const channels = this.#channels
        this.#channels = undefined
        const { log, peer } = this.#options
        log[effect.isIdle ? 'debug' : 'info']('a session ended', { peer, reason: effect.reason })
        this.#demand.sessionEnded(effect.isIdle)
        channels?.close(effect.isIdle)
        return
      }
      case 'notice':
        this.#options.receivedNotice?.(effect.text)
        return
      case 'changed':
        this.#demand.update()
    }
  }

  #opened(): void {
    const { peer, role, log, protocols } = this.#options
    const link = this.#link
    this.#channels = new Channels(
      {
        peer,
        role,
        log,
        send: (sender, message) => {
          link.send(sender, message)
          this.#sendSoon()
        },
        failed: (reason) => {
          link.end(reason)
          this.#planPump()
        },
      },
      protocols,
    )
  }

  /** After the present call: messages sent together go together. */
  #sendSoon(): void {
    if (this.#isSendPlanned) return
    this.#isSendPlanned = true
    queueMicrotask(() => {
      this.#isSendPlanned = false
      this.#pump()
    })
  }

  #arm(): void {
    const atMs = Math.min(this.#link.deadlineMs(), this.#demand.deadlineMs)
    if (this.#isClosed || atMs >= this.#timerAtMs) return
    clearTimeout(this.#timer)
    this.#timerAtMs = atMs
    const delayMs = Math.max(0, Math.ceil(atMs - this.#nowMs()))
    this.#timer = setTimeout(() => {
      this.#timerAtMs = Number.POSITIVE_INFINITY
      this.#pump()
    }, delayMs)
  }
}
