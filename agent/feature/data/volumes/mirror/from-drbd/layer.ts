import { rm } from 'node:fs/promises'
import type { Header } from '../../../../../../mesh/mirror/header.ts'
import { isOnTrial } from '../../../../../framework/release.ts'
import type { HolderContext } from '../../holder/plugin.ts'
import { maxGraceMs, survivesRestart } from '../../holder/pod-restart.ts'
import { MirrorLayer } from '../layer.ts'
import { mayStay, mustFence } from './decisions.ts'
import { DrbdDevice, type DrbdStatus, releaseHost, removePortGuard } from './device.ts'
import { type DrbdNote, drbdNoteOf, metadataFileOf, readImageState } from './stored-state.ts'

/** Uses the DRBD device for as long as it may stay. Then it converts the image, and is an ordinary layer from there on. */
export class DrbdLayer extends MirrorLayer {
  #device: DrbdDevice | undefined
  #isLeaving = false
  #isShutDown = false

  constructor(
    private readonly context: HolderContext,
    ...parts: ConstructorParameters<typeof MirrorLayer>
  ) {
    super(...parts)
    this.#device = DrbdDevice.below(context.node.directory.worker, this.side.held.image.directory)[0]
  }

  /** Undefined unless the kernel has the device. */
  get drbd(): DrbdStatus | undefined {
    return this.#device?.status()
  }

  /** See `mayStay`. The confirmation does not count here: it wakes all holders at once, so a pod with several volumes restarts once. */
  get isHealthy(): boolean {
    const { drbd, side } = this
    return drbd !== undefined && mayStay(side.held.volume, side.held.role, drbd, this.#note)
  }

  get isPromotable(): boolean {
    return this.drbd?.disk === 'UpToDate' && this.#note.ticket === undefined
  }

  override get isComplete(): boolean {
    return this.isPromotable || super.isComplete
  }

  override get isConnected(): boolean {
    return this.drbd?.isConnected ?? super.isConnected
  }

  get #note(): DrbdNote {
    return drbdNoteOf(this.side.held.image.record)
  }

  get #stays(): boolean {
    const { drbd, side } = this
    if (!drbd || this.#isLeaving || drbd.isPrimary !== (side.held.role === 'primary')) return false
    if (isOnTrial) return true
    const mayRestart = side.held.users().every(({ pod }) => survivesRestart(pod))
    // The standby stays current until its primary has left.
    return this.isHealthy && !(drbd.isPrimary && this.context.canMirror() && mayRestart)
  }

  override async lead(): Promise<void> {
    if (!this.#stays) await super.lead()
  }

  override async follow(): Promise<void> {
    if (!this.#stays) await super.follow()
  }

  override async attach(): Promise<string> {
    return this.#device?.path ?? super.attach()
  }

  /** A device that is in use has outlived only the agent. */
  override async distrust(): Promise<void> {
    if (!this.drbd?.isPrimary && !this.drbd?.isConnected) await super.distrust()
  }

  /** Converts nothing, because the image of a former holder must not prevent a rollback. */
  override async divergence(): ReturnType<MirrorLayer['divergence']> {
    if (!this.#note.hasMetadata) return super.divergence()
    await this.#removeDevice()
    const { isAlone, isConsistent } = await readImageState(this.side.held.image)
    return isAlone ? 'wrote-alone' : isConsistent && this.side.state.confirmedEpoch ? 'possible' : 'none'
  }

  override down(): Promise<void> {
    return this.#note.hasMetadata ? this.#removeDevice() : super.down()
  }

  override async abort(): Promise<void> {
    const { side } = this
    if (!this.#device) return super.abort()
    await side.locked(async () => {
      const drbd = this.drbd
      // Without a peer nothing blocks, and a handover to a copy needs the last writes on disk.
      if (!drbd?.isPrimary || !(drbd.isConnected || drbd.isFrozen)) return
      this.#isLeaving = true
      await this.#device!.dropConnection(this.#note)
      // It kills the pods. None may see a frozen write succeed, because the new primary does not have it.
      await this.primary.abort()
      await this.#device!.failIo()
    })
  }

  override async shutDown(): Promise<void> {
    this.#isShutDown = true
    if (!this.#device) return super.shutDown()
    if (this.drbd?.isFrozen) await this.abort()
    await this.side.held.exclusively(() => this.#removeDevice())
  }

  override resume(): void {
    this.#isShutDown = false
    super.resume()
  }

  /** Does what DRBD needs of an agent. It runs beside the holder, which a frozen filesystem may block. */
  supervise(): Promise<void> {
    const { side } = this
    return side.locked(async () => {
      const drbd = this.drbd
      if (!drbd) return
      // Such a disk misses writes that its peer has, and its metadata may not say so.
      if (drbd.isDiskFailed && (drbd.isConnected || !drbd.isPrimary)) await this.#write({ ticket: 'disk error' })
      if (side.held.role !== 'primary' || !mustFence(side.state, drbd)) return
      const { epoch } = side.state
      await this.primary.fence()
      await this.#continueAlone(epoch)
    })
  }

  /** Converts the image for `promote --force`, which then works as usual. */
  async prepareForce(): Promise<void> {
    const { side } = this
    if (this.drbd?.isConnected) throw new Error('the two mirrors are connected, so the primary can write without force')
    if (side.held.role === 'primary') await side.locked(() => this.#continueAlone(side.state.epoch))
    await side.held.exclusively(() => this.load())
  }

  protected override async load(): Promise<Header> {
    if (this.#note.hasMetadata) await this.#convert()
    return super.load()
  }

  async #continueAlone(aloneEpoch: number): Promise<void> {
    if (!this.drbd?.isPrimary) return
    await this.#write({ aloneEpoch })
    if (this.drbd?.isFrozen) await this.#device!.resume()
  }

  /** Stops the pods first. Release 0.6.0 could set the device up again. */
  async #removeDevice(): Promise<void> {
    const { side, context } = this
    const { held } = side
    const drbd = this.drbd
    if (!drbd) return
    if (drbd.isFrozen && held.role === 'primary' && !drbd.isDiskFailed)
      throw new Error(
        'writes wait for the mirror or for quorum; if the other node is off, use `skein volumes promote --force`',
      )
    this.#isLeaving = true
    if (drbd.isFrozen) await this.abort()
    const pods = held.users().map(({ pod }) => pod)
    const { shutdown: suspension } = context.node.replicatedUsers
    try {
      if (pods.length > 0)
        held.event('Normal', 'AddingMirror', 'The pods restart once, so that the volume can leave DRBD.')
      await suspension.suspend(pods, maxGraceMs)
      await held.unmount()
    } finally {
      if (!this.#isShutDown) suspension.resume(pods)
    }
    await removePortGuard(context.node.payload)
    await side.locked(async () => {
      // The former primary may still run, and a graceful end would mark the new primary's disk as outdated.
      if (held.role === 'primary' && !drbd.isPrimary) await this.#device!.dropConnection(this.#note)
      await this.#device!.down()
      this.#device = undefined
    })
    await releaseHost(context.node.directory.worker)
  }

  async #convert(): Promise<void> {
    const { side } = this
    const { image, log } = side.held
    if (this.#isShutDown) throw new Error('the machine is shutting down')
    // A failed trial brings release 0.6.0 back, which could not open the result.
    if (isOnTrial) throw new Error('waiting until this node has finished the trial of its upgrade')
    await this.#removeDevice()
    await image.close()
    const { peer, aloneEpoch, forcedEpoch, needsFullResync } = this.#note
    const isForced = forcedEpoch !== undefined && forcedEpoch === aloneEpoch
    const note = { isDistrusted: needsFullResync, forced: isForced ? { epoch: forcedEpoch, count: 1 } : undefined }
    // A standby of the present primary has seen every earlier choice of a primary, so none makes it a diverged version.
    const epoch = peer === side.state.primary ? image.record.epoch : 0
    const state = await readImageState(image)
    await side.locked(() => side.createMetadata({ ...state, epoch }, note))
    await rm(metadataFileOf(image), { force: true })
    log.info('the image has left DRBD', { ...state })
  }

  #write(change: DrbdNote): Promise<void> {
    return this.side.held.image.note({ notes: { mirror: { ...this.#note, ...change } } })
  }
}
