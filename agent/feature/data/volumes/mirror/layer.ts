import type { Header } from '../../../../../mesh/mirror/header.ts'
import { trustsPeer } from '../decision/mode.ts'
import type { BlockLayer } from '../holder/plugin.ts'
import { mirroredBytesFor } from '../image/image-file.ts'
import { hasDiverged, isConnected } from './decisions.ts'
import type { Primary } from './primary.ts'
import type { DiskCondition, Side } from './side.ts'
import type { Standby } from './standby.ts'

/** Long enough for a first connection or a fencing. The holder tries again afterwards. */
const servingMs = 5000
/** A former primary has to connect to its successor before it can say that it leaves. */
const leavingMs = 3000

/** The mirror's life cycle, as the holder drives it. */
export class MirrorLayer implements BlockLayer {
  /** The loop device, and the size at which this agent has attached it. */
  #device: { path: string; sizeBytes: number } | undefined
  #isShutDown = false

  constructor(
    protected readonly side: Side,
    protected readonly primary: Primary,
    private readonly standby: Standby,
    private readonly opened: () => void,
  ) {}

  get isComplete(): boolean {
    return this.side.header?.isConsistent === true
  }

  get isConnected(): boolean {
    return this.side.status !== undefined && isConnected(this.side.status)
  }

  get isDistrusted(): boolean {
    return this.side.note.isDistrusted === true
  }

  async divergence(): Promise<'none' | 'possible' | 'wrote-alone'> {
    const header = await this.load()
    return header.isAlone ? 'wrote-alone' : hasDiverged(this.side.state, header) ? 'possible' : 'none'
  }

  /** An older copy of the disk has the same identity, and would pass for the present one. */
  async distrust(): Promise<void> {
    const { side } = this
    const header = await this.load()
    // An open volume has outlived only the agent.
    if (side.status || !side.state.mirror) return
    // A primary may have the only data, so it stays fit until it has heard its standby.
    const isOutdated = header.isOutdated || side.held.role !== 'primary'
    const { isConsistent, isAlone } = header
    await side.locked(() => side.createMetadata({ isConsistent, isAlone, isOutdated }, { isDistrusted: true }))
  }

  async giveWay(): Promise<void> {
    const { side } = this
    const { isConsistent } = await this.load()
    if (!this.isDistrusted || side.status) return
    await side.locked(() => side.createMetadata({ isConsistent, isAlone: false, isOutdated: true }, side.note))
  }

  async lead(): Promise<void> {
    const { side } = this
    await this.load()
    if (side.status?.role === 'primary') return
    await this.#reopen(() => this.primary.open())
  }

  async follow(): Promise<void> {
    await this.load()
    if (this.side.status?.role !== 'standby') await this.#reopen(() => this.standby.open())
  }

  async attach(): Promise<string> {
    const { side } = this
    const { image } = side.held
    const isSettled = (): boolean => side.status?.isServing !== false || side.held.role !== 'primary'
    if (!image.isMounted) await side.until(isSettled, servingMs)
    if (!side.status?.isServing && !image.isMounted) throw new Error('waiting for the mirror to connect, or for quorum')
    const { filesystem } = image.record
    const sizeBytes = mirroredBytesFor(image.record)
    if (this.#device?.sizeBytes === sizeBytes) return this.#device.path
    // Not under the lock, because it waits for the standby as a flush does.
    if (side.header!.geometry.sizeBytes < sizeBytes) await side.request('grow', { sizeBytes })
    this.#device = {
      path: await side.node.attachDevice(side.deviceFile, filesystem ? 'sparse' : 'allocated'),
      sizeBytes,
    }
    return this.#device.path
  }

  async abort(): Promise<void> {
    const { side } = this
    await side.node.attach()
    await side.locked(async () => {
      const { status } = side
      // Nothing blocks such a primary, and a handover to a copy needs its last writes on disk.
      const isUnblocked = status?.isServing && !status.route && !status.isDiskFull
      if (status?.role === 'primary' && !isUnblocked) await this.primary.abort()
    })
  }

  async down(): Promise<void> {
    const { side } = this
    await this.load()
    await side.node.detachDevice(side.deviceFile)
    this.#device = undefined
    await side.locked(async () => {
      if (side.status) await side.request('close', {})
      await side.load()
    })
  }

  async remove(): Promise<void> {
    const { side } = this
    const { image, role, volume } = side.held
    await this.down()
    await side.locked(async () => {
      if (role === 'primary' && trustsPeer(side.state)) await this.primary.fence()
      if (role !== side.held.role) throw new Error("this node's role has changed")
      // One write, because metadata that survived a plain mount would call different disks equal.
      const isFormatted = image.record.isFormatted || volume.status.populated
      await image.note({ isLayered: false, isFormatted, notes: { mirror: undefined } })
    })
  }

  /** The primary unmounts while it still has a network. A standby says that it leaves, so that its primary needs no quorum. */
  async shutDown(): Promise<void> {
    const { side } = this
    const { held } = side
    if (!side.header) return
    if (held.role === 'mirror') {
      await side.until(() => side.status?.link === 'in-sync' || side.state.mirror?.state !== 'current', leavingMs)
      this.standby.isLeaving = true
      // After a flushed handover, nothing is written any more, and the mark would keep this node from taking over.
      const isAwaited = (): boolean => held.role === 'mirror' && this.isConnected && !side.state.handover?.flushed
      await side.locked(async () => side.status?.role === 'standby' && isAwaited() && side.request('leave', {}))
    } else if (side.status?.isServing === false || side.status?.isDiskFull) await this.abort()
    this.#isShutDown = true
    await held.exclusively(async () => {
      await held.killUsers()
      await held.unmount()
      await this.down()
    })
  }

  resume(): void {
    this.#isShutDown = this.standby.isLeaving = false
  }

  async #reopen(open: () => Promise<void>): Promise<void> {
    const { side } = this
    const { held } = side
    if (this.#isShutDown) throw new Error('the machine is shutting down')
    // The mirror process has died or closed the volume, so this mount only returns errors.
    if (held.image.isMounted) {
      held.log.warn('the mirror has stopped; restarting the pods, and mounting the volume again')
      await held.killUsers()
      await held.unmount()
    }
    await this.down()
    await side.locked(open)
    this.opened()
  }

  /** Gives the image metadata if it has none. */
  protected load(): Promise<Header> {
    const { side } = this
    return side.locked(async () => (await side.load()) ?? side.createMetadata(this.#firstCondition()))
  }

  #firstCondition(): DiskCondition {
    const { state, held } = this.side
    const { isFormatted, primaryEpoch, sealedAt, notes } = held.image.record
    if (held.role === 'primary') {
      const isConsistent = !state.populated || isFormatted === true
      // An image that has lost its metadata may have a current standby, whatever a stale Volume says.
      return { isConsistent, isOutdated: false, isAlone: isConsistent && !trustsPeer(state) && !notes?.mirror }
    }
    const mayBeAhead = primaryEpoch !== undefined && sealedAt === undefined
    return { isConsistent: mayBeAhead, isOutdated: mayBeAhead, isAlone: mayBeAhead }
  }
}
