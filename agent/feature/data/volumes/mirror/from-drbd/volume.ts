import { Reconciler, type Requeue } from '../../../../../framework/reconciler.ts'
import { isCurrentPeer } from '../../decision/handover.ts'
import type { HeldVolume, HolderContext } from '../../holder/plugin.ts'
import type { HolderReport } from '../../holder/report.ts'
import { succeeds } from '../../image/program.ts'
import { MirroredVolume } from '../mirrored-volume.ts'
import type { MirrorNode } from '../side.ts'
import { removePortGuard } from './device.ts'
import { DrbdLayer } from './layer.ts'

const pollMs = 1000

/** A mirrored volume whose image was below DRBD when the agent started. */
export class DrbdVolume extends MirroredVolume {
  declare readonly layer: DrbdLayer
  #lastSeen = ''
  readonly #supervisor = new Reconciler({
    reconcile: () => this.#supervise(),
    failed: ({ message }) => this.held.log.warn('the DRBD mirror was not fenced; trying again', { error: message }),
    retry: { firstMs: pollMs, maxMs: 3 * pollMs },
  })

  constructor(
    context: HolderContext,
    node: MirrorNode,
    private readonly held: HeldVolume,
  ) {
    super(node, held, (...parts) => new DrbdLayer(context, ...parts))
    this.#supervisor.wake()
    // For the sake of other mirrors. The layer repeats it before it removes the device.
    if (this.layer.drbd) void succeeds(removePortGuard(context.node.payload))
  }

  override isFlushed(to: string): boolean {
    const { drbd } = this.layer
    if (!drbd) return super.isFlushed(to)
    return drbd.isInSync && !this.held.image.isMounted && isCurrentPeer(this.held.volume.status, to)
  }

  override async force(): Promise<{ epoch: number }> {
    await this.layer.prepareForce()
    return super.force()
  }

  override report(): Partial<HolderReport> {
    const { drbd, isPromotable } = this.layer
    if (!drbd || !this.held.volume.status.mirror) return super.report()
    const state = drbd.isFrozen ? 'frozen' : drbd.isInSync ? 'in-sync' : 'disconnected'
    return { ...super.report(), mirror: { state, isBehind: !isPromotable } }
  }

  override async stop(): Promise<void> {
    await Promise.all([this.#supervisor.stop(), super.stop()])
  }

  async #supervise(): Promise<Requeue> {
    if (!this.layer.drbd) return
    await this.layer.supervise()
    const seen = JSON.stringify([this.layer.drbd, this.layer.isHealthy])
    if (seen !== this.#lastSeen) this.held.wake()
    this.#lastSeen = seen
    return pollMs
  }
}
