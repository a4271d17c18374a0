import { type Acknowledgement, bulkLane, controlLane, type DataFrame, decodeFrame, type Frame } from './frame.ts'
import { encodeHello, type Hello, isSameEnd, linkFormat, parseHello, type SessionEndId } from './hello.ts'
import type { LinkEffect } from './link-effect.ts'
import type { PathKind, PeerKey, Priority } from './links.ts'
import { bestPath, createPath, helloDeadlineMs, type OpenPath, standbyDeadlineMs } from './open-path.ts'
import type { Sender } from './send-lane.ts'
import { Session, type Waiting } from './session.ts'
import { LinkViolation } from './violation.ts'

/** The most connections at a time. Beyond it the oldest unused one is closed, since it may have died unnoticed. */
const maxPaths = 8

interface LinkOptions {
  self: PeerKey
  peer: PeerKey
  /** Of this process: 16 random bytes in hex. */
  process: string
  protocols: readonly { name: string; priority: Priority }[]
  /** A session that no path was found for in this time is given up. */
  giveUpMs: number
}

/**
 * The link with one peer as a pure state machine: connections (paths) that come and go, one of which is active, and a
 * session above them. The end with the smaller key chooses the path and closes the others, so that simultaneous dials give
 * the same result on both ends. It sends `use` on the chosen path, and the other end echoes it. After a path change,
 * everything unacknowledged is sent again.
 */
export class Link {
  readonly #options: LinkOptions
  readonly #isChooser: boolean
  readonly #paths = new Map<number, OpenPath>()
  #effects: LinkEffect[] = []
  #self: SessionEndId
  #session: Session | undefined
  #isOpen = false
  #active: OpenPath | undefined
  /** Paths chosen in this session so far. */
  #choice = 0
  #pathLostAtMs: number | undefined
  wayChanges = 0
  lastError: string | undefined

  constructor(options: LinkOptions) {
    this.#options = options
    this.#isChooser = options.self < options.peer
    this.#self = { process: options.process, session: 0 }
  }

  /** The connection that is used. */
  get activePath(): number | undefined {
    return this.#active?.id
  }

  get rttMs(): number | undefined {
    return this.#active?.keepAlive.rttMs
  }

  /** Bytes that were sent and have not been on any path yet. */
  get waitingBytes(): number {
    return this.#session?.waitingBytes ?? 0
  }

  /** Bytes that were sent and are kept until they are acknowledged. */
  get keptBytes(): number {
    return this.#session?.keptBytes ?? 0
  }

  get resentBytes(): number {
    return this.#session?.resentBytes ?? 0
  }

  get acknowledgement(): Acknowledgement {
    return this.#session?.acknowledgement ?? [0, 0]
  }

  takeEffects(): LinkEffect[] {
    const effects = this.#effects
    this.#effects = []
    return effects
  }

  /** A connection with the peer is there. */
  open(id: number, kind: PathKind, nowMs: number): void {
    this.#makeRoom()
    this.#paths.set(id, createPath(id, kind, this.#isChooser, nowMs))
    const hello: Hello = {
      format: linkFormat,
      self: this.#self,
      peer: this.#session?.peer,
      received: [...this.acknowledgement],
      protocols: this.#options.protocols.map(({ name }) => name),
    }
    this.#effects.push({
      kind: 'write',
      path: id,
      frame: { kind: 'hello', text: encodeHello(hello) },
      acknowledgement: [0, 0],
    })
  }

  /** A connection has ended. */
  lost(id: number, reason: string, nowMs: number): void {
    const path = this.#paths.get(id)
    if (path === undefined) return
    this.#paths.delete(id)
    this.lastError = reason
    if (path === this.#active) this.#activeLost(nowMs)
  }

  /** True once the peer's hello has come on it. */
  isAttached(id: number): boolean {
    return this.#paths.get(id)?.isAttached ?? false
  }

  /** The path in use may be dead: asks now. */
  doubt(nowMs: number): void {
    if (this.#active !== undefined) this.#ping(this.#active, nowMs)
  }

  /** A connection now uses another kind of path. */
  pathChanged(id: number, kind: PathKind, nowMs: number): void {
    const open = this.#paths.get(id)
    if (open === undefined) return
    open.pathKind = kind
    this.#choose(nowMs)
    this.#effects.push({ kind: 'changed' })
  }

  /** Does nothing unless a session is open. */
  send(sender: Sender, message: Uint8Array): void {
    if (!this.#isOpen) return
    const { priority } = this.#options.protocols[sender.protocol]!
    this.#session!.send(priority === 'control' ? controlLane : bulkLane, sender, message)
  }

  receive(id: number, bytes: Buffer, nowMs: number): void {
    const path = this.#paths.get(id)
    if (path === undefined) return
    try {
      const decoded = decodeFrame(bytes)
      path.keepAlive.heard(nowMs)
      if (decoded === undefined) {
        if (path.isAttached) return
        throw new LinkViolation('something before hello')
      }
      if (decoded.frame.kind === 'hello') this.#hello(path, decoded.frame.text, nowMs)
      else if (decoded.frame.kind === 'bye') this.#bye(path, decoded.frame.reason)
      else if (!path.isAttached) throw new LinkViolation(`${decoded.frame.kind} before hello`)
      else this.#receive(path, decoded.frame, decoded.acknowledgement, nowMs)
    } catch (error) {
      if (!(error instanceof LinkViolation)) throw error
      this.lastError = error.message
      // What the ends believe of each other does not fit: nothing short of a new session helps.
      if (path.isAttached) this.end(error.message)
      else this.#close(path, error.message)
    }
  }

  /**
   * The next data frame for the path that is used; undefined when there is none or it is full. The effects so far must have
   * been carried out: what they say on the path comes first.
   */
  take(waiting: Waiting, nowMs: number): DataFrame | undefined {
    if (this.#effects.length > 0) throw new Error('a data frame was asked for before the effects were carried out')
    if (this.#active === undefined || !this.#isOpen) return undefined
    return this.#session!.take(waiting, nowMs)
  }

  /** Says by itself what found no data frame to go with, and does what is due. After `take`. */
  advance(nowMs: number): void {
    for (const path of this.#paths.values()) {
      if (path === this.#active) this.#keepAlive(path, nowMs)
      else if (path.isAttached) this.#keepInReserve(path, nowMs)
      else if (nowMs >= helloDeadlineMs(path)) this.#close(path, 'the peer said no hello')
    }
    if (this.#active !== undefined && this.#session!.isAcknowledgementDue(nowMs)) {
      this.#session!.acknowledgementSent()
      this.#write(this.#active, { kind: 'acknowledgement' })
    }
    if (this.#pathLostAtMs !== undefined && nowMs >= this.#pathLostAtMs + this.#options.giveUpMs) {
      this.end(`no way was found for ${this.#options.giveUpMs / 1000} s`)
    }
  }

  /** When `advance` has something to do. */
  deadlineMs(): number {
    let atMs = this.#pathLostAtMs === undefined ? Number.POSITIVE_INFINITY : this.#pathLostAtMs + this.#options.giveUpMs
    for (const path of this.#paths.values()) {
      if (path !== this.#active) atMs = Math.min(atMs, standbyDeadlineMs(path))
    }
    if (this.#active === undefined) return atMs
    const { isOutstanding, acknowledgeAtMs } = this.#session!
    return Math.min(atMs, this.#active.keepAlive.deadlineMs(isOutstanding), acknowledgeAtMs ?? Number.POSITIVE_INFINITY)
  }

  /** Ends the session and all connections; those that come later begin a new one. */
  end(reason: string): void {
    for (const path of this.#paths.values()) {
      // Also where its hello has not come: ours may have.
      this.#write(path, { kind: 'bye', reason })
      this.#close(path, reason)
    }
    this.#endSession(reason)
    this.#self = { process: this.#self.process, session: this.#self.session + 1 }
  }

  #hello(path: OpenPath, text: string, nowMs: number): void {
    if (path.isAttached) throw new LinkViolation('a second hello')
    const hello = parseHello(text)
    const known = this.#session?.peer
    if (known !== undefined && !isSameEnd(known, hello.self)) {
      const isOld = known.process === hello.self.process && hello.self.session < known.session
      if (isOld) {
        this.#close(path, 'the connection is of a session that is over')
        return
      }
      for (const other of this.#paths.values()) {
        if (other.isAttached) this.#close(other, 'the peer has begun a new session')
      }
      this.#endSession('the peer has begun a new session')
    }
    this.#session ??= new Session(hello.self, hello.protocols)
    if (!this.#session.fits(hello, this.#self)) {
      this.end('the two ends disagree on what was sent')
      return
    }
    path.isAttached = true
    this.#choose(nowMs)
    if (this.#isChooser && this.#active !== undefined && path !== this.#active) {
      // It may be here because the peer knows that the path in use is dead.
      path.challengeToken = this.#ping(this.#active, nowMs)
    }
  }

  #receive(path: OpenPath, frame: Frame, acknowledgement: Acknowledgement | undefined, nowMs: number): void {
    const session = this.#session!
    if (acknowledgement !== undefined) session.acknowledged(acknowledgement, nowMs)
    switch (frame.kind) {
      case 'data': {
        if (!this.#isOpen) throw new LinkViolation('data before use')
        const received = session.received(frame, nowMs)
        if (received === undefined) return
        const protocol = session.peerProtocols[received.protocol]!
        this.#effects.push({ kind: 'message', protocol, message: received.message })
        return
      }
      case 'ping':
        if (!this.#isChooser && frame.rttUs > 0) path.keepAlive.rttMs = frame.rttUs / 1000
        this.#write(path, { kind: 'pong', token: frame.token })
        return
      case 'pong':
        if (path.keepAlive.answered(frame.token, nowMs) && path === this.#active) this.#closeChallengers(frame.token)
        return
      case 'use':
        this.#chosen(path, frame.choice)
    }
  }

  #chosen(path: OpenPath, choice: number): void {
    if (this.#isChooser) {
      if (path === this.#active && choice === this.#choice) this.#closeOthers()
      return
    }
    if (choice <= this.#choice) return
    this.#choice = choice
    this.#use(path)
    this.#write(path, { kind: 'use', choice })
  }

  #bye(path: OpenPath, reason: string): void {
    this.lastError = `the peer ended the session: ${reason.slice(0, 200)}`
    if (path.isAttached) this.end(this.lastError)
    else this.#close(path, this.lastError)
  }

  /** At the end that chooses: takes the best path, unless the one in use is as good. */
  #choose(nowMs: number): void {
    if (!this.#isChooser) return
    const best = bestPath(this.#paths.values(), this.#active)
    if (best === undefined || best === this.#active) return
    this.#use(best)
    this.#write(best, { kind: 'use', choice: ++this.#choice })
    this.#ping(best, nowMs)
  }

  #use(path: OpenPath): void {
    if (path === this.#active) return
    if (this.#isOpen) this.wayChanges++
    this.#active = path
    path.challengeToken = undefined
    path.keepAlive.begin()
    this.#pathLostAtMs = undefined
    this.#session!.rewind()
    if (!this.#isOpen) {
      this.#isOpen = true
      this.#effects.push({ kind: 'opened' })
    }
    this.#effects.push({ kind: 'changed' })
  }

  #keepAlive(path: OpenPath, nowMs: number): void {
    const due = path.keepAlive.due(nowMs, this.#session!.isOutstanding)
    if (due === 'ping') this.#ping(path, nowMs)
    if (due !== 'dead') return
    const reason = 'the peer stopped answering'
    this.lastError = reason
    this.#close(path, reason)
    this.#activeLost(nowMs)
  }

  #keepInReserve(path: OpenPath, nowMs: number): void {
    const due = path.keepAlive.dueInReserve(nowMs)
    if (due === 'ping') this.#ping(path, nowMs)
    else if (due === 'dead') this.#close(path, 'the peer stopped answering')
  }

  #activeLost(nowMs: number): void {
    this.#active = undefined
    this.#pathLostAtMs = nowMs
    this.#effects.push({ kind: 'changed' })
    this.#choose(nowMs)
  }

  #ping(path: OpenPath, nowMs: number): number {
    const token = path.keepAlive.ping(nowMs)
    this.#write(path, { kind: 'ping', token, rttUs: Math.round((path.keepAlive.rttMs ?? 0) * 1000) })
    return token
  }

  /** The path in use answered a ping that was sent after they had come. */
  #closeChallengers(token: number): void {
    for (const path of this.#paths.values()) {
      if (path.challengeToken !== undefined && path.challengeToken <= token) this.#closeUnlessBetterLater(path)
    }
  }

  #closeOthers(): void {
    for (const path of this.#paths.values()) {
      if (path.isAttached && path !== this.#active) this.#closeUnlessBetterLater(path)
    }
  }

  /** A relayed connection is kept beside a WebSocket: it may become direct. */
  #closeUnlessBetterLater(path: OpenPath): void {
    path.challengeToken = undefined
    if (path.pathKind === 'relayed' && this.#active!.pathKind === 'websocket') return
    this.#close(path, 'another connection is used')
  }

  #makeRoom(): void {
    if (this.#paths.size < maxPaths) return
    for (const path of this.#paths.values()) {
      if (path === this.#active) continue
      this.#close(path, 'there are newer connections')
      return
    }
  }

  #write(path: OpenPath, frame: Frame): void {
    this.#effects.push({ kind: 'write', path: path.id, frame, acknowledgement: this.acknowledgement })
  }

  #close(path: OpenPath, reason: string): void {
    this.#paths.delete(path.id)
    this.#effects.push({ kind: 'close', path: path.id, reason })
  }

  #endSession(reason: string): void {
    const wasOpen = this.#isOpen
    this.#session = undefined
    this.#choice = 0
    this.#isOpen = false
    this.#active = undefined
    this.#pathLostAtMs = undefined
    this.wayChanges = 0
    if (wasOpen) this.#effects.push({ kind: 'closed', reason }, { kind: 'changed' })
  }
}
