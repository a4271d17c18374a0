/** One image, and what the mirror process does with it. It follows mesh/mirror/primary.ts and standby.ts, with writes in place of blocks. */
import { MirrorError, type MirrorErrorCode } from '../../../../../../mesh/mirror/error.ts'
import { geometryFor } from '../../../../../../mesh/mirror/geometry.ts'
import type { Header } from '../../../../../../mesh/mirror/header.ts'
import type { Outdating } from '../../../../../../mesh/mirror/primary.ts'
import type { Problem, Route, VolumeStatus } from '../../../../../../mesh/mirror/service/control.ts'
import type { Writes } from './world.ts'

/** The messages of the protocol that change a side's state. The standby receives the first, and then every second one. */
const messages = ['hello', 'welcome', 'begin', 'hashes', 'finish', 'finished', 'rejoin', 'rejoined'] as const

interface Connection {
  primary: MirrorModel
  standby: MirrorModel
  /** The index of the message that is on its way. */
  next: number
  isPaired?: boolean
  isAhead?: boolean
  isLeaving?: boolean
  /** Why one side has closed it. */
  problem?: Problem
}

export class MirrorModel {
  header: Header | undefined
  data: Writes = 0n
  fileBytes = 1
  /** The write intents. Between paired images, a resync transfers nothing else. */
  marked: Writes = 0n
  /** Undefined while the image is closed. */
  role: VolumeStatus['role'] | undefined
  link: VolumeStatus['link'] = 'absent'
  stopReason: Problem | undefined
  /** A pod waits for the flush of this write. */
  inFlight: Writes = 0n
  key: string | undefined
  #route: Route | undefined
  #linkProblem: Problem | undefined
  /** Stays set until this side notices its end. */
  #connection: Connection | undefined

  get status(): VolumeStatus | undefined {
    const { role, link, isServing, stopReason } = this
    const rest = { route: this.#route, linkProblem: this.#linkProblem, isDiskFull: false }
    return role && { role, header: this.header!, link, isServing, stopReason, ...rest }
  }

  get isServing(): boolean {
    return this.role === 'primary' && !this.stopReason && (this.header!.isAlone || this.link === 'in-sync')
  }

  /** The other end of the connection. */
  get peer(): MirrorModel | undefined {
    return this.#connection?.[this.role === 'primary' ? 'standby' : 'primary']
  }

  /** Whether the standby would get the end of the resync next. */
  get isComparing(): boolean {
    return this.role === 'standby' && messages[this.#connection?.next ?? 0] === 'finish'
  }

  createMetadata(image: Pick<Header, 'volumeId' | 'imageId' | 'isConsistent' | 'isOutdated' | 'isAlone'>): Header {
    if (this.role) throw new Error('the metadata of an open image was replaced')
    this.marked = 0n
    this.header = { ...image, geometry: geometryFor(this.fileBytes), peerId: '', epoch: 0, outdatedCount: 0 }
    return this.header
  }

  openPrimary(epoch: number, isForced = false): void {
    if (this.role) this.#assertRole('primary')
    if (!this.role && epoch < this.header!.epoch) throw new MirrorError('old-epoch', `epoch ${epoch} has ended`)
    if (epoch > this.header!.epoch) this.#announce({ epoch, outdatedCount: 0 })
    if (this.role) return
    if (!this.header!.isConsistent) throw new MirrorError('inconsistent', "the image's resync has not finished")
    if (this.header!.isOutdated && !isForced) throw new MirrorError('outdated', 'the image may lack confirmed writes')
    this.#save({ isOutdated: false })
    this.role = 'primary'
  }

  openStandby(): void {
    this.role ??= 'standby'
    this.#assertRole('standby')
  }

  /** `connect` of a primary, or `accept` of a standby. */
  pair(role: VolumeStatus['role'], { key, ...route }: Route & { key: string }): void {
    this.#assertRole(role)
    this.disconnect()
    this.key = key
    this.#route = route
  }

  disconnect(): void {
    this.hangUp()
    this.key = this.#route = this.#linkProblem = undefined
  }

  continueAlone({ epoch, count }: Outdating): void {
    this.#assertRole('primary')
    if (epoch !== this.header!.epoch || count <= this.header!.outdatedCount) return
    this.#save({ isAlone: true, outdatedCount: count })
    this.hangUp()
  }

  /** Call `disconnect` when the connection has ended. */
  leave(): void {
    this.#assertRole('standby')
    this.key = undefined
    if (this.link === 'connecting') this.hangUp()
    if (!this.#connection) return
    this.#save({ isOutdated: true })
    this.#connection.isLeaving = true
    this.link = 'absent'
  }

  /** It has completed when `flush` succeeds. */
  grow(sizeBytes: number): void {
    this.#assertRole('primary')
    if (sizeBytes > this.fileBytes) throw new MirrorError('too-small', 'the image file has not been enlarged')
    if (sizeBytes > this.header!.geometry.sizeBytes) this.#announce({ geometry: geometryFor(sizeBytes) })
  }

  /** Also stands for the death of the process. */
  close(): void {
    this.disconnect()
    this.role = this.stopReason = undefined
    this.inFlight = 0n
  }

  failDisk(): void {
    if (!this.role) return
    this.stopReason = { code: 'disk-failed', message: 'the disk failed' }
    this.hangUp('disk-failed')
  }

  /** Ends this side of the connection. */
  hangUp(code: MirrorErrorCode = 'disconnected'): void {
    if (!this.#connection) return
    this.#linkProblem = this.#connection.problem ??= { code, message: code }
    this.#connection = undefined
    this.link = 'absent'
  }

  dial(standby: MirrorModel): void {
    const isAdmitted = standby.role === 'standby' && this.key !== undefined && standby.key === this.key
    if (this.role !== 'primary' || this.#connection || this.stopReason || standby.stopReason || !isAdmitted) return
    standby.hangUp()
    this.#connection = standby.#connection = { primary: this, standby, next: 0 }
    this.link = standby.link = 'connecting'
  }

  /** Handles the next thing that the peer has sent. Returns false if there is nothing. Call it only while the peer is reachable. */
  receive(): boolean {
    const connection = this.#connection
    if (!connection) return false
    const { next, isLeaving, problem } = connection
    const message = messages[next]
    if (isLeaving && this.role === 'primary') {
      if (this.link !== 'connecting') this.#save({ isAlone: true })
      this.hangUp()
    } else if (message && !isLeaving && next % 2 === Number(this.role === 'primary')) {
      const refusal = this.#handle(message, connection)
      if (refusal) this.hangUp(refusal)
      else connection.next++
    } else if (problem) this.hangUp()
    else return false
    return true
  }

  /** Tries to complete `inFlight` and everything before it. */
  flush(isPeerReachable: boolean): boolean {
    if (!this.isServing) return false
    const { inFlight } = this
    const connection = this.#connection
    this.data |= inFlight
    this.marked |= inFlight
    if (this.link === 'finishing') return false
    if (this.link === 'in-sync') {
      const { standby, problem, isLeaving } = connection!
      if (!isPeerReachable || problem || isLeaving || !standby.#follow(this.header!)) return false
      standby.data |= inFlight
      this.marked = 0n
    }
    this.inFlight = 0n
    return true
  }

  #handle(message: (typeof messages)[number], connection: Connection): MirrorErrorCode | undefined {
    const { primary, standby } = connection
    const [ours, theirs] = [primary.header!, standby.header!]
    if (message === 'hello') {
      if (connection.problem) return 'disconnected'
      if (ours.epoch < theirs.epoch) return 'old-epoch'
      if (theirs.isAlone) return 'diverged'
      if (ours.geometry.sizeBytes > this.fileBytes) return 'too-small'
      this.#save({ epoch: ours.epoch })
      connection.isPaired = ours.peerId === theirs.imageId && theirs.peerId === ours.imageId
    } else if (message === 'welcome') {
      if (!connection.isPaired && !ours.isAlone) return 'unpaired'
      this.marked |= connection.isPaired ? standby.marked : -1n
      this.#save({ peerId: theirs.imageId })
      connection.isAhead = ours.isAlone
      this.link = 'resyncing'
    } else if (message === 'begin') {
      this.#save({ peerId: ours.imageId, isConsistent: theirs.isConsistent && !connection.isAhead })
      // A partly resynchronized image is worth nothing.
      if (connection.isAhead) this.data &= ~primary.marked
      this.link = 'resyncing'
    } else if (message === 'finish') {
      if (connection.problem || !this.#follow(ours)) return 'disconnected'
      this.data = (this.data & ~primary.marked) | (primary.data & primary.marked)
      this.marked = 0n
      this.#save({ isConsistent: true })
      primary.link = 'finishing'
    } else if (message === 'finished') this.#save({ isAlone: false })
    else if (message !== 'hashes') {
      if (message === 'rejoin') this.#save({ isOutdated: false })
      this.link = 'in-sync'
      this.#linkProblem = undefined
    }
    return undefined
  }

  /** A standby takes its primary's epoch and size. */
  #follow({ epoch, geometry }: Header): boolean {
    const fits = geometry.sizeBytes <= this.fileBytes
    if (!fits) this.hangUp('too-small')
    else if (epoch !== this.header!.epoch || geometry !== this.header!.geometry) this.#save({ epoch, geometry })
    return fits
  }

  #announce(change: Partial<Header>): void {
    this.#save(change)
    if (this.link === 'connecting') this.hangUp()
  }

  #save(change: Partial<Header>): void {
    this.header = { ...this.header!, ...change }
  }

  #assertRole(role: VolumeStatus['role']): void {
    if (!this.role) throw new MirrorError('closed', `the volume is not open; open it as a ${role} first`)
    if (this.role !== role) throw new Error(`the volume is open as a ${this.role}; close it first`)
    if (this.stopReason) throw new MirrorError(this.stopReason.code, this.stopReason.message)
  }
}
