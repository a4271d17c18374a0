/** A model of one DRBD device with protocol C and `fencing resource-and-stonith`. */
import type { Generations, MirrorDevice } from '../../mirror/decisions.ts'
import { contains, type Writes } from './world.ts'

export class Drbd implements MirrorDevice {
  isPrimary = false
  disk: MirrorDevice['disk'] = 'inconsistent'
  link: MirrorDevice['link'] = 'down'
  isPeerPrimary = false
  isPeerBehind = false
  isFrozen = false
  generations: Generations = { current: 'empty', earlier: [] }
  data: Writes = 0n
  /** Written below DRBD, so that only a full resync transfers them. */
  untracked: Writes = 0n
  /** Written to this disk, and not yet completed. */
  inFlight: Writes = 0n
  /** Only devices with the same secret connect. */
  secret: string | undefined
  /** Stays set until this side notices that the connection is broken. */
  peer: Drbd | undefined

  constructor(private readonly newId: () => string) {}

  /** Returns the writes that the application now sees succeed. */
  complete(isReachable: boolean): Writes {
    const { peer, inFlight } = this
    if (this.isFrozen || (peer && (!isReachable || peer.peer !== this))) return 0n
    if (peer) peer.data |= inFlight
    this.inFlight = 0n
    return inFlight
  }

  /** Fails if the peer is connected and primary, or does not respond. */
  promote(isReachable: boolean): boolean {
    const { peer } = this
    if (peer && (!isReachable || peer.peer !== this || peer.isPrimary)) return false
    this.isPrimary = true
    if (peer) peer.isPeerPrimary = true
    else {
      this.disk = 'consistent'
      this.resume()
    }
    return true
  }

  demote(): void {
    this.isPrimary = this.isFrozen = false
    this.inFlight = 0n
    if (this.peer?.peer === this) this.peer.isPeerPrimary = false
  }

  resume(): void {
    const { current, earlier } = this.generations
    this.generations = { current: this.newId(), earlier: [current, ...earlier] }
    this.isFrozen = false
  }

  listen(secret: string): void {
    this.secret = secret
    this.link = 'waiting'
  }

  loseConnection(link: 'down' | 'waiting'): void {
    if (this.peer && this.isPrimary) {
      if (this.isPeerBehind) this.resume()
      else this.isFrozen = true
    }
    this.peer = undefined
    this.isPeerPrimary = false
    this.link = link
  }

  leaveGracefully(): void {
    const { peer } = this
    if (peer?.peer !== this || !peer.isPrimary) return
    if (this.disk === 'consistent') this.disk = 'outdated'
    peer.isPeerBehind = true
    peer.loseConnection('waiting')
  }

  /** The generations decide which side is overwritten. Split brain, or a primary as the target, drops the connection. */
  handshake(other: Drbd): void {
    const [source, target] = other.#isNewerThan(this) ? [other, this] : [this, other]
    const needsResync = source.#isNewerThan(target)
    const isRefused = needsResync
      ? target.isPrimary || source.disk === 'inconsistent'
      : source.generations.current !== target.generations.current || source.disk === 'inconsistent'
    if (isRefused || (source.isPrimary && target.isPrimary)) {
      source.link = target.link = 'down'
      return
    }
    source.disk = 'consistent'
    target.disk = needsResync ? 'inconsistent' : 'consistent'
    for (const [one, peer] of [
      [source, target],
      [target, source],
    ] as const) {
      one.peer = peer
      one.link = needsResync ? 'resyncing' : 'in-sync'
      one.isPeerPrimary = peer.isPrimary
      one.isPeerBehind = peer.disk !== 'consistent'
      one.isFrozen = false
    }
    // A partly resynchronized disk is worth nothing.
    if (needsResync) target.data = 0n
    else source.data = target.data = source.data | target.data
  }

  finishResync(): void {
    const source = this.peer
    if (source?.peer !== this || this.disk !== 'inconsistent') return
    this.data = source.data & (this.generations.current === 'empty' ? -1n : ~source.untracked)
    this.generations = source.generations
    this.disk = 'consistent'
    this.link = source.link = 'in-sync'
    source.isPeerBehind = false
  }

  #isNewerThan(other: Drbd): boolean {
    const { current } = other.generations
    if (current !== this.generations.current) return current === 'empty' || this.generations.earlier.includes(current)
    if (other.disk === 'inconsistent') return this.disk !== 'inconsistent'
    // A primary that crashed has writes that were never completed.
    return !this.isPrimary && !other.isPrimary && !contains(other.data, this.data) && this.disk !== 'inconsistent'
  }
}
