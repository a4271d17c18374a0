import { dirname } from 'node:path'
import { modeOf } from '../../../../../api/object/volume-kind.ts'
import { killWithoutWaiting } from '../../../../worker/runtime/cgroup-signals.ts'
import type { BlockLayer } from '../holder/plugin.ts'
import { succeeds } from '../image/program.ts'
import { isConnected, isDuplicate, isInUse, mayForce, mayPromote } from './decisions.ts'
import type { StoredDisk } from './metadata.ts'
import type { Primary } from './primary.ts'
import type { Side } from './side.ts'

const maxDiscarded = 16
/** Both must be reached: offers can come in a burst, and a primary that is off makes none for a long time. */
const blockedAfter = { offers: 4, ms: 100_000 }

/** The device's life cycle, as the holder drives it. */
export class MirrorLayer implements BlockLayer {
  /** The image size for which this process has set the device up. */
  #upBytes: number | undefined
  #isShutDown = false
  /** The offers that this node has accepted since its last connection. */
  #offers: { count: number; firstMs: number; lastMs: number } | undefined
  /** What the metadata says, while this host has no DRBD. */
  stored: StoredDisk | undefined

  constructor(
    private readonly side: Side,
    private readonly primary: Primary,
    private readonly cameUp: () => void,
  ) {}

  get isUp(): boolean {
    return this.#upBytes !== undefined && this.side.status() !== undefined
  }

  get progress(): BlockLayer['progress'] {
    const device = this.side.status()
    if (device && mayPromote(device, this.side.note)) return 'complete'
    return device && isConnected(device) ? 'connected' : 'none'
  }

  get isBlocked(): boolean {
    const { count = 0, firstMs = 0, lastMs = 0 } = this.#offers ?? {}
    return count >= blockedAfter.offers && lastMs - firstMs >= blockedAfter.ms
  }

  offerAccepted(): void {
    const lastMs = performance.now()
    const { count = 0, firstMs = lastMs } = this.#offers ?? {}
    this.#offers = { count: count + 1, firstMs, lastMs }
    if (this.isBlocked) this.side.held.wake()
  }

  forgetOffers(): void {
    this.#offers = undefined
  }

  async isMissing(): Promise<boolean> {
    const isMissing = !this.isUp && (await this.side.node.lacksDrbd())
    this.stored = isMissing ? await this.side.storedDisk() : undefined
    return isMissing
  }

  async remove(): Promise<boolean> {
    const { side } = this
    const { image, role, volume } = side.held
    await this.down()
    return side.locked(async () => {
      const { disk = 'inconsistent', generations } = (await side.storedDisk()) ?? {}
      const { note } = side
      if (role !== side.held.role) throw new Error("this node's role has changed")
      if (role === 'primary') await this.primary.giveUpPeer(disk)
      else if (note.peer === undefined ? !image.record.isFormatted : note.ticket || !mayForce({ disk })) return false
      const known = generations && note.peer ? [generations.current, ...generations.earlier] : []
      const discarded = [...known, ...(note.discarded ?? [])].slice(0, maxDiscarded)
      const hasNothingNew = role !== 'primary' && isDuplicate(side.state, side.node.name, image.record, note)
      // One write, because metadata that survived a plain mount would call different disks equal.
      await image.note({
        isLayered: false,
        isNewMirror: undefined,
        isFormatted: image.record.isFormatted || volume.status.populated,
        notes: { mirror: volume.spec.mode === 'mirrored' ? { discarded } : undefined },
        ...(hasNothingNew && { isDuplicate: true, primaryEpoch: undefined, sealedAt: undefined }),
      })
      this.stored = undefined
      return true
    })
  }

  /** DRBD would take an older copy for the present disk, because both have the same generation. */
  async distrust(): Promise<void> {
    const { side } = this
    if (side.note.peer === undefined) return
    if (!(await this.isMissing())) await side.open()
    await side.locked(async () => {
      if (isInUse(side.status())) return
      await side.disconnect()
      // A primary may have the only data, so it stays fit until it has heard its peer.
      await side.write({ needsFullResync: true, ...(side.held.role !== 'primary' && { ticket: crypto.randomUUID() }) })
    })
  }

  get isDistrusted(): boolean {
    return this.side.note.needsFullResync === true
  }

  giveWay(): Promise<void> {
    const { side } = this
    return side.locked(async () => {
      if (side.note.needsFullResync) await side.write({ ticket: crypto.randomUUID() })
    })
  }

  async up(): Promise<void> {
    const { side } = this
    if (this.#isShutDown) throw new Error('the machine is shutting down')
    await side.open()
    const found = side.status()
    if (found?.isPrimary && found.disk === 'failed' && !isConnected(found)) await this.#clearAborted()
    if (this.isUp && this.#upBytes === side.drbd.imageBytes) return
    await side.locked(async () => {
      await this.#attach()
      await side.drbd.reserveMetadata()
      await side.node.guardPorts()
      this.#upBytes = side.drbd.imageBytes
    })
    this.cameUp()
  }

  async promote(): Promise<string> {
    const { side } = this
    if (!side.device.isPrimary) await side.locked(() => this.primary.advance('holder'))
    if (!side.device.isPrimary) throw new Error('waiting for the mirror to catch up')
    if (side.drbd.sizeBytes < side.drbd.imageBytes) await side.locked(() => this.#grow())
    return side.drbd.path
  }

  async abort(): Promise<void> {
    const { side } = this
    await side.open()
    await side.locked(async () => {
      if (!side.status()?.isPrimary) return
      // Without a peer nothing blocks, and the last writes must reach the disk as they do without DRBD.
      if (modeOf(side.held.volume) === 'copied' && side.device.link === 'down' && !side.device.isFrozen) return
      this.#upBytes = undefined
      await side.disconnect()
      const users = side.held.users()
      // This keeps the pods from being restarted. It cannot finish before the thaw, so the holder repeats it afterwards.
      void succeeds(side.held.killUsers())
      // No process may see a frozen write succeed: the new primary does not have it.
      for (const { freezer } of users) killWithoutWaiting(dirname(freezer))
      await side.drbd.failIo()
    })
  }

  async demote(): Promise<void> {
    const { side } = this
    if (!side.device.isPrimary) return
    if (!side.device.isFrozen) return side.locked(() => side.drbd.demote())
    await this.#clearAborted()
    await this.up()
  }

  async down(): Promise<void> {
    const { side } = this
    this.forgetOffers()
    if (!side.note.hasMetadata || (await this.isMissing())) return side.close()
    await side.open()
    await side.locked(async () => {
      this.#upBytes = undefined
      await side.disconnect()
      await side.drbd.down()
      side.close()
      await side.write({ endpoints: undefined })
      await side.node.guardPorts()
    })
  }

  /** The peer outdates itself, so that the primary goes on without quorum. The primary unmounts while it still has a network. */
  async shutDown(): Promise<void> {
    const { side } = this
    if (!this.isUp) return
    this.#isShutDown = true
    if (side.device.isPrimary) await this.#unmount()
    await side.locked(async () => {
      if (side.device.isPrimary) await side.drbd.demote()
      this.#upBytes = undefined
      await side.disconnect('gracefully')
    })
    side.held.wake()
  }

  resume(): void {
    this.#isShutDown = false
  }

  /** The pods have stopped, unless frozen writes block them. */
  async #unmount(): Promise<void> {
    const { side } = this
    const { held } = side
    if (side.device.isFrozen) await this.abort()
    await held.exclusively(async () => {
      await held.killUsers()
      await held.unmount()
    })
  }

  async #attach(): Promise<void> {
    const { side } = this
    if (!side.note.hasMetadata) {
      await side.drbd.createMetadata(side.isOrigin ? 'origin' : 'empty')
      await side.write({ hasMetadata: true })
    }
    const device = side.status()
    if (device && (device.isPrimary || device.disk !== 'failed')) return
    // A disk that failed under a secondary has missed writes, and its metadata may not say so.
    if (device) await side.write({ ticket: crypto.randomUUID() })
    if (side.note.ticket) await side.write({ needsFullResync: true })
    await side.disconnect()
    await side.attach()
  }

  /** An aborted device cannot be attached again. It has to be removed, and its users first. */
  async #clearAborted(): Promise<void> {
    const { side } = this
    await this.abort()
    await side.held.killUsers()
    await side.held.unmount()
    await side.locked(() => side.drbd.down())
  }

  async #grow(): Promise<void> {
    const { device, drbd, state } = this.side
    if (device.link === 'in-sync') await drbd.grow('connected')
    else if (!state.mirror && !device.isFrozen) await drbd.grow('alone')
  }
}
