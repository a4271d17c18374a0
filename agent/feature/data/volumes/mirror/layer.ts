import { dirname } from 'node:path'
import { killWithoutWaiting } from '../../../../worker/runtime/cgroup-signals.ts'
import type { BlockLayer } from '../holder/plugin.ts'
import { succeeds } from '../image/program.ts'
import { isConnected } from './decisions.ts'
import type { Primary } from './primary.ts'
import type { Side } from './side.ts'

/** The device's life cycle, as the holder drives it. */
export class MirrorLayer implements BlockLayer {
  /** The image size for which this process has set the device up. */
  #upBytes: number | undefined
  #isShutDown = false

  constructor(
    private readonly side: Side,
    private readonly primary: Primary,
    private readonly cameUp: () => void,
  ) {}

  get isUp(): boolean {
    return this.#upBytes !== undefined && this.side.status() !== undefined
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
    if (!side.note.hasMetadata) return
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
      const isOrigin = side.held.role === 'primary' && (!side.state.populated || side.held.image.record.isFormatted)
      await side.drbd.createMetadata(isOrigin ? 'origin' : 'empty')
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
