import { IdleClose } from './demand/idle-close.ts'
import {
  type Acknowledgement,
  bulkLane,
  controlLane,
  type DataFrame,
  type DecodedFrame,
  type DemandState,
  type Frame,
} from './frame.ts'
import { decodeFrame } from './frame-codec.ts'
import { encodeHello, isSameEnd, linkFormat, parseHello, type SessionEndId } from './hello.ts'
import type { Delivery } from './keep-alive/keep-alive.ts'
import type { LinkEffect } from './link-effect.ts'
import type { PeerKey, Priority } from './links.ts'
import type { OpenPath, PathTraits } from './open-path.ts'
import { Paths } from './paths.ts'
import type { Sender } from './send-lane.ts'
import { Session, type Waiting } from './session.ts'
import { LinkViolation } from './violation.ts'

const idleReason = 'neither end needs the link'
const never = Number.POSITIVE_INFINITY

interface LinkOptions {
  self: PeerKey
  peer: PeerKey
  /** Of this process: 16 random bytes in hex. */
  process: string
  protocols: readonly { name: string; priority: Priority }[]
  /** A session that has no path for this long is given up. */
  giveUpMs: number
}

/**
 * The link with one peer as a pure state machine: connections (paths) that come and go, one of which is active, and a
 * session above them. After a path change, everything unacknowledged is sent again.
 */
export class Link {
  /** Whether this end wants the link open. Call `advance` after changing it. */
  isWanted = true
  wayChanges = 0
  lastError: string | undefined
  readonly #options: LinkOptions
  readonly #paths: Paths
  #effects: LinkEffect[] = []
  #self: SessionEndId
  #session: Session | undefined
  #idleClose = new IdleClose()
  #isOpen = false
  #giveUpAtMs = never

  constructor(options: LinkOptions) {
    this.#options = options
    this.#self = { process: options.process, session: 0 }
    this.#paths = new Paths(options.self < options.peer, {
      write: (path, frame) => this.#write(path, frame),
      closed: ({ id }, reason) => this.#effects.push({ kind: 'close', path: id, reason }),
      activated: () => this.#activated(),
      activeLost: (reason, nowMs) => this.#activeLost(reason, nowMs),
      recovered: () => this.#recovered(),
    })
  }

  /** The connection in use. */
  get active(): OpenPath | undefined {
    return this.#paths.isSilent ? undefined : this.#paths.active
  }

  /** The open session, for its counters. */
  get session(): Session | undefined {
    return this.#isOpen ? this.#session : undefined
  }

  get acknowledgement(): Acknowledgement {
    return this.#session?.acknowledgement ?? [0, 0]
  }

  takeEffects(): LinkEffect[] {
    const effects = this.#effects
    this.#effects = []
    return effects
  }

  /** A connection with the peer has opened. */
  open(id: number, traits: PathTraits, nowMs: number): void {
    const text = encodeHello({
      format: linkFormat,
      self: this.#self,
      peer: this.#session?.peer,
      received: [...this.acknowledgement],
      protocols: this.#options.protocols.map(({ name }) => name),
      isQuiet: true,
      isRemote: (traits.kind !== 'relayed' && !traits.isLocal) || undefined,
    })
    this.#write(this.#paths.add(id, traits, nowMs), { kind: 'hello', text })
  }

  /** A connection has ended. */
  lost(id: number, reason: string, nowMs: number): void {
    const path = this.#paths.get(id)
    if (path === undefined) return
    this.lastError = reason
    this.#paths.lost(path, reason, nowMs)
  }

  /** True once the peer's hello has arrived on the connection. */
  isAttached(id: number): boolean {
    return this.#paths.get(id)?.isAttached ?? false
  }

  /** The active path may be dead: pings it now. */
  doubt(nowMs: number): void {
    if (this.active !== undefined) this.#paths.ping(this.active, nowMs)
  }

  /** A connection takes another route. */
  pathChanged(id: number, traits: PathTraits, nowMs: number): void {
    this.#paths.get(id)?.change(traits, nowMs)
    this.#paths.choose(nowMs)
    this.#effects.push({ kind: 'changed' })
  }

  /** Does nothing unless a session is open. */
  send(sender: Sender, message: Uint8Array): void {
    const { priority } = this.#options.protocols[sender.protocol]!
    this.session?.send(priority === 'control' ? controlLane : bulkLane, sender, message)
  }

  receive(id: number, bytes: Buffer, nowMs: number): void {
    const path = this.#paths.get(id)
    if (path === undefined) return
    try {
      const decoded = decodeFrame(bytes)
      this.#paths.heard(path, nowMs)
      if (decoded?.frame.kind === 'hello') this.#hello(path, decoded.frame.text, nowMs)
      else if (decoded?.frame.kind === 'bye') {
        const [reason, notice] = decoded.frame.reason.split('\n')
        this.#fail(path, `the peer ended the session: ${reason!.slice(0, 200)}`)
        if (notice) this.#effects.push({ kind: 'notice', text: notice })
      } else if (!path.isAttached) throw new LinkViolation(`${decoded?.frame.kind ?? 'something'} before hello`)
      else if (decoded !== undefined) this.#receive(path, decoded, nowMs)
    } catch (error) {
      if (!(error instanceof LinkViolation)) throw error
      // The ends disagree about the session, and only a new one helps.
      this.#fail(path, error.message)
    }
  }

  /**
   * The next data frame for the active path; undefined if there is none or the path is full. The effects so far must have
   * been carried out, because their frames come first.
   */
  take(waiting: Waiting, nowMs: number): DataFrame | undefined {
    if (this.#effects.length > 0) throw new Error('a data frame was asked for before the effects were carried out')
    if (this.active === undefined) return undefined
    const frame = this.#session!.take(waiting, nowMs)
    if (frame) this.active.keepAlive.sentData?.(nowMs, waiting.isAll || this.#session!.expectsAcknowledgement)
    return frame
  }

  /** Does what is due. Call it after `take`, so that acknowledgements ride on data frames where they can. */
  advance(nowMs: number, delivery?: Delivery): void {
    this.#paths.advance(nowMs, this.#session?.isOutstanding ?? false, delivery)
    const { active } = this
    if (active !== undefined) {
      const state = this.#idleClose.announcement(this.isWanted, this.#session!.isDrained)
      if (state !== undefined) this.#write(active, { kind: 'demand', state })
      if (nowMs >= this.#acknowledgeAtMs()) this.#write(active, { kind: 'acknowledgement' })
    }
    if (nowMs >= this.#giveUpAtMs) this.end(`no path was found for ${this.#options.giveUpMs / 1000} s`)
  }

  /** When `advance` has something to do. */
  deadlineMs(): number {
    const pathsMs = this.#paths.deadlineMs(this.#session?.isOutstanding ?? false)
    return Math.min(this.#giveUpAtMs, pathsMs, this.#acknowledgeAtMs())
  }

  /** Ends the session and all connections. A later connection begins a new session. */
  end(reason: string, isIdle = false): void {
    for (const path of this.#paths.all()) {
      // A path without the peer's hello is told too, because the peer may have received ours.
      this.#write(path, isIdle && path.isAttached ? { kind: 'demand', state: 'closed' } : { kind: 'bye', reason })
      this.#paths.close(path, reason)
    }
    this.#endSession(reason, isIdle)
    this.#self = { process: this.#self.process, session: this.#self.session + 1 }
  }

  #hello(path: OpenPath, text: string, nowMs: number): void {
    if (path.isAttached) throw new LinkViolation('a second hello')
    const hello = parseHello(text)
    const known = this.#session?.peer
    if (known !== undefined && !isSameEnd(known, hello.self)) {
      if (known.process === hello.self.process && hello.self.session < known.session) {
        this.#paths.close(path, 'the connection belongs to a closed session')
        return
      }
      const reason = 'the peer has begun a new session'
      for (const other of this.#paths.all()) {
        if (other.isAttached) this.#paths.close(other, reason)
      }
      this.#endSession(reason, false)
    }
    this.#session ??= new Session(hello.self, hello.protocols)
    if (!this.#session.fits(hello, this.#self)) {
      this.end('the two ends disagree on what was sent')
      return
    }
    path.attach(hello, nowMs)
    this.#paths.attached(path, nowMs)
  }

  #receive(path: OpenPath, { frame, acknowledgement }: DecodedFrame, nowMs: number): void {
    const session = this.#session!
    session.acknowledged(acknowledgement!, nowMs, path.keepAlive.isQuiet)
    if (frame.kind === 'demand') this.#demand(path, frame.state)
    else if (frame.kind !== 'data') this.#paths.receive(path, frame, nowMs)
    else if (!this.#isOpen) throw new LinkViolation('data before use')
    else {
      path.keepAlive.receivedData?.(nowMs)
      const received = session.received(frame, nowMs)
      if (received === undefined) return
      const protocol = session.peerProtocols[received.protocol]!
      this.#effects.push({ kind: 'message', protocol, message: received.message })
    }
  }

  #demand(path: OpenPath, state: DemandState): void {
    // An announcement on another path may be older than the last one on the active path.
    const isAccepted = path === this.active && this.#idleClose.received(state, this.isWanted, this.#session!.isDrained)
    if (isAccepted || state === 'closed') this.end(idleReason, true)
  }

  #fail(path: OpenPath, reason: string): void {
    this.lastError = reason
    if (path.isAttached) this.end(reason)
    else this.#paths.close(path, reason)
  }

  /** Once neither end wants the link, acknowledgements are prompt, because closing waits for them. */
  #acknowledgeAtMs(): number {
    if (this.active === undefined) return never
    const isLazy = this.active.keepAlive.isQuiet && (this.isWanted || this.#idleClose.isWantedByPeer)
    return this.#session!.acknowledgeAtMs(isLazy)
  }

  #activated(): void {
    if (this.#isOpen) this.wayChanges++
    else this.#effects.push({ kind: 'opened' })
    this.#isOpen = true
    this.#session!.rewind()
    this.#idleClose.pathChanged()
    this.#recovered()
  }

  #recovered(): void {
    this.#giveUpAtMs = never
    this.#effects.push({ kind: 'changed' })
  }

  #activeLost(reason: string, nowMs: number): void {
    this.lastError = reason
    this.#giveUpAtMs = Math.min(this.#giveUpAtMs, nowMs + this.#options.giveUpMs)
    this.#effects.push({ kind: 'changed' })
  }

  #write(path: OpenPath, frame: Frame): void {
    if (path === this.active) this.#session!.acknowledgementSent()
    this.#effects.push({ kind: 'write', path: path.id, frame, acknowledgement: this.acknowledgement })
  }

  #endSession(reason: string, isIdle: boolean): void {
    if (this.#isOpen) this.#effects.push({ kind: 'closed', reason, isIdle }, { kind: 'changed' })
    this.#session = undefined
    this.#idleClose = new IdleClose()
    this.#paths.sessionEnded()
    this.#isOpen = false
    this.#giveUpAtMs = never
    this.wayChanges = 0
  }
}
