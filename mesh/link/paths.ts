import type { Frame } from './frame.ts'
import type { Delivery } from './keep-alive/keep-alive.ts'
import { bestPath, OpenPath, type PathTraits } from './open-path.ts'

/** The most connections at a time. Beyond it the oldest unused one is closed, since it may have died unnoticed. */
const maxPaths = 8
const silentReason = 'the peer stopped answering'
/** A silent path to another site is kept this long. The peer may only have stalled, and a new hole punch is slow. */
const silentKeptMs = 20_000

/** The link that the paths belong to. */
interface PathsOwner {
  write(path: OpenPath, frame: Frame): void
  closed(path: OpenPath, reason: string): void
  /** The path has become the active one. */
  activated(): void
  /** The active path is gone or silent. Another one may be activated right afterwards. */
  activeLost(reason: string, nowMs: number): void
  /** The silent path was heard again. */
  recovered(): void
}

/**
 * The connections of one link, one of which is active. The end with the smaller key chooses the path and closes the others,
 * so that simultaneous dials give the same result on both ends. It sends `use` on the chosen path, and the other end echoes
 * it. Pure.
 */
export class Paths {
  active: OpenPath | undefined
  readonly #owner: PathsOwner
  readonly #isChooser: boolean
  readonly #paths = new Map<number, OpenPath>()
  /** Paths chosen in this session so far. */
  #choice = 0
  /** Set while the active path is silent. */
  #closeAtMs: number | undefined

  constructor(isChooser: boolean, owner: PathsOwner) {
    this.#isChooser = isChooser
    this.#owner = owner
  }

  /** The active path has missed its pong. It counts as lost, but is used again if the peer responds. */
  get isSilent(): boolean {
    return this.#closeAtMs !== undefined
  }

  /** Any frame has arrived on the path. */
  heard(path: OpenPath, nowMs: number): void {
    path.keepAlive.heard(nowMs)
    if (path !== this.active || !this.isSilent) return
    this.#closeAtMs = undefined
    this.#owner.recovered()
  }

  get(id: number): OpenPath | undefined {
    return this.#paths.get(id)
  }

  all(): Iterable<OpenPath> {
    return this.#paths.values()
  }

  add(id: number, traits: PathTraits, nowMs: number): OpenPath {
    if (this.#paths.size >= maxPaths) {
      this.close([...this.all()].find((path) => path !== this.active)!, 'there are newer connections')
    }
    const path = new OpenPath(id, traits, this.#isChooser, nowMs)
    this.#paths.set(id, path)
    return path
  }

  close(path: OpenPath, reason: string): void {
    this.#paths.delete(path.id)
    this.#owner.closed(path, reason)
  }

  lost(path: OpenPath, reason: string, nowMs: number): void {
    this.#paths.delete(path.id)
    if (path !== this.active) return
    this.active = undefined
    this.#closeAtMs = undefined
    this.#owner.activeLost(reason, nowMs)
    this.choose(nowMs)
  }

  sessionEnded(): void {
    this.active = undefined
    this.#closeAtMs = undefined
    this.#choice = 0
  }

  /** The peer's hello has arrived on the path. */
  attached(path: OpenPath, nowMs: number): void {
    if (this.isSilent) this.#closeActive(nowMs)
    this.choose(nowMs)
    if (!this.#isChooser || this.active === undefined || path === this.active) return
    // The peer may have dialled because it knows that the active path is dead.
    path.challengeToken = this.ping(this.active, nowMs)
  }

  /** At the choosing end: takes the best path, unless the active one is as good. */
  choose(nowMs: number): void {
    if (!this.#isChooser) return
    const best = bestPath(this.all(), this.active)
    if (best === undefined || best === this.active) return
    this.#activate(best)
    this.#owner.write(best, { kind: 'use', choice: ++this.#choice })
    this.ping(best, nowMs)
  }

  ping(path: OpenPath, nowMs: number, isRoutine = false): number {
    const token = path.keepAlive.ping(nowMs, isRoutine)
    this.#owner.write(path, { kind: 'ping', token, rttUs: Math.round((path.keepAlive.rttMs ?? 0) * 1000) })
    return token
  }

  /** Handles `ping`, `pong` and `use`. */
  receive(path: OpenPath, frame: Frame, nowMs: number): void {
    if (frame.kind === 'ping') {
      if (!this.#isChooser && frame.rttUs > 0) path.keepAlive.rttMs = frame.rttUs / 1000
      this.#owner.write(path, { kind: 'pong', token: frame.token })
    } else if (frame.kind === 'pong') {
      if (!path.keepAlive.answered(frame.token, nowMs) || path !== this.active) return
      this.#closeUnused(({ challengeToken }) => challengeToken !== undefined && challengeToken <= frame.token)
    } else if (frame.kind === 'use') this.#chosen(path, frame.choice, nowMs)
  }

  /** Pings and closes whatever is due. `delivery` describes the active path. */
  advance(nowMs: number, isOutstanding: boolean, delivery: Delivery | undefined): void {
    const { active } = this
    for (const path of this.all()) {
      if (path === active || nowMs < path.standbyDeadlineMs) continue
      if (!path.isAttached) this.close(path, 'the peer sent no hello')
      else if (path.keepAlive.dueInReserve(nowMs) === 'ping') this.ping(path, nowMs, true)
      else this.close(path, silentReason)
    }
    if (active === undefined) return
    if (this.#closeAtMs !== undefined) {
      if (nowMs >= this.#closeAtMs) this.#closeActive(nowMs)
      return
    }
    const due = active.keepAlive.due(nowMs, isOutstanding, delivery)
    if (due === 'dead') this.#fellSilent(active, nowMs)
    else if (due === 'beacon') this.#owner.write(active, { kind: 'acknowledgement' })
    else if (due !== undefined) this.ping(active, nowMs, due === 'routine ping')
  }

  deadlineMs(isOutstanding: boolean): number {
    let atMs = Number.POSITIVE_INFINITY
    for (const path of this.all()) {
      if (path !== this.active) atMs = Math.min(atMs, path.standbyDeadlineMs)
      else atMs = Math.min(atMs, this.#closeAtMs ?? path.keepAlive.deadlineMs(isOutstanding))
    }
    return atMs
  }

  #fellSilent(active: OpenPath, nowMs: number): void {
    const hasOther = [...this.all()].some((path) => path !== active && path.isAttached)
    if (hasOther || !active.keepAlive.isQuiet || active.traits.isCircuit) {
      this.#closeActive(nowMs)
      return
    }
    this.#closeAtMs = nowMs + silentKeptMs
    this.#owner.activeLost(silentReason, nowMs)
  }

  #closeActive(nowMs: number): void {
    const active = this.active!
    this.close(active, silentReason)
    this.lost(active, silentReason, nowMs)
  }

  #chosen(path: OpenPath, choice: number, nowMs: number): void {
    if (this.#isChooser) {
      if (path === this.active && choice === this.#choice) this.#closeUnused(({ isAttached }) => isAttached)
      return
    }
    if (choice <= this.#choice) return
    this.#choice = choice
    if (path !== this.active) this.#activate(path)
    this.#owner.write(path, { kind: 'use', choice })
    // On a quiet path no regular ping will report the round-trip time.
    if (path.keepAlive.isQuiet) this.ping(path, nowMs)
  }

  #activate(path: OpenPath): void {
    this.active = path
    path.challengeToken = undefined
    path.keepAlive.begin()
    this.#owner.activated()
  }

  /** A connection that Hyperswarm relays is kept beside a WebSocket, because it may become direct. */
  #closeUnused(isMeant: (path: OpenPath) => boolean): void {
    for (const path of this.all()) {
      if (path === this.active || !isMeant(path)) continue
      path.challengeToken = undefined
      const mayImprove = path.traits.kind === 'relayed' && !path.traits.isCircuit
      if (!mayImprove || this.active!.traits.kind !== 'websocket') this.close(path, 'another connection is used')
    }
  }
}
