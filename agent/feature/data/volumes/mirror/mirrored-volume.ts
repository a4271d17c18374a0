import { modeOf } from '../../../../../api/object/volume-kind.ts'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { isCurrentPeer } from '../decision/handover.ts'
import type { HeldVolume, VolumeHooks } from '../holder/plugin.ts'
import type { HolderReport } from '../holder/report.ts'
import { succeeds } from '../image/program.ts'
import { force, isConnected, mayForce, mayPromote } from './decisions.ts'
import { divergedVersions, keepDiverged, openDiverged } from './diverged.ts'
import { MirrorLayer } from './layer.ts'
import { forcedLoss } from './lost-period.ts'
import type { MirrorMessage, MirrorResponse } from './peer-rpc.ts'
import { Primary } from './primary.ts'
import { answerOffer, answerTicket } from './secondary.ts'
import { type MirrorNode, Side } from './side.ts'
import type { DeviceStatus } from './status.ts'

/** A mirrored volume on this node. It has its own reconciler, because the holder's may be blocked by the frozen filesystem. */
export class MirroredVolume implements VolumeHooks {
  readonly layer: MirrorLayer
  readonly #side: Side
  readonly #primary: Primary
  #error: string | undefined
  #lastSeen = ''
  #isDiverged = false
  #opening: Promise<void> | undefined
  readonly #asking = new Backoff({ firstMs: 5000, maxMs: 300_000 })
  #nextAskMs = 0
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#side.locked(() => this.#run()),
    failed: ({ message }) => {
      if (message !== this.#error) this.#side.held.log.warn('the mirror is not ready; trying again', { error: message })
      this.#error = message
    },
    retry: { firstMs: 250, maxMs: 3000 },
  })

  constructor(node: MirrorNode, held: HeldVolume) {
    this.#side = new Side(node, held)
    this.#primary = new Primary(this.#side, () => this.layer.isUp)
    this.layer = new MirrorLayer(this.#side, this.#primary, () => this.#wake())
  }

  get isStopped(): boolean {
    return this.#reconciler.isStopped
  }

  async reconcile(): Promise<void> {
    this.#wake()
    this.#opening ??= openDiverged(this.#side.node.images, this.#side.held)
    await this.#opening
  }

  #wake(): void {
    this.#reconciler.wake()
    this.#primary.pairing.wake()
  }

  /** Some DRBD device has changed. A fencing is never skipped, even if the device looks as it did before. */
  deviceChanged(): void {
    this.#reconciler.wake()
  }

  async answer(from: string, message: MirrorMessage): Promise<MirrorResponse> {
    const side = this.#side
    if (message.kind === 'ready') {
      if (from === side.state.mirror?.peer) this.#primary.peerIsReady()
      return {}
    }
    return side.locked(async () => {
      if (!this.layer.isUp || this.isStopped) throw new Error(`node ${side.node.name} has not set up its image yet`)
      if (message.kind === 'ticket') return answerTicket(side, from, message.returned)
      if (!this.#isDiverged && (await answerOffer(side, from, message)) === 'accepted') {
        this.layer.offerAccepted()
        return {}
      }
      if (!this.#isDiverged) void this.#keepDiverged()
      throw new Error(`both nodes have written, and node ${side.node.name} is setting its version aside`)
    })
  }

  isFlushed(to: string): boolean {
    const device = this.#side.status()
    const isSettled = device?.link === 'in-sync' && !device.isPrimary && this.#primary.isConfirmed
    return isSettled && isCurrentPeer(this.#side.state, to)
  }

  force(): Promise<{ epoch: number }> {
    const side = this.#side
    return side.locked(async () => {
      const forced = force(side.state, side.node.name, side.device)
      if ('refusal' in forced) throw new Error(forced.refusal)
      // A sealed primary may write again only in a new epoch.
      const epoch = side.held.seal ? forced.epoch + 1 : forced.epoch
      const mirror = { ...side.note, ...forced.note, forcedEpoch: epoch, aloneEpoch: epoch }
      const takesOver = side.state.primary !== side.node.name
      const notes = { mirror, ...(takesOver && { loss: forcedLoss(side.state, epoch, Date.now()) }) }
      await side.disconnect()
      await side.held.image.note({ epoch, primaryEpoch: epoch, sealedAt: undefined, notes })
      side.held.log.warn('an administrator forced this node to be the primary', { epoch })
      this.#wake()
      side.held.wake()
      return { epoch }
    })
  }

  report(): Partial<HolderReport> {
    const side = this.#side
    const device = side.status()
    const diverged = divergedVersions(side.node.images, side.held.name)
    const kept = diverged.length > 0 ? { diverged } : {}
    const { stored } = this.layer
    if (stored)
      return {
        mirror: { state: mayForce(stored) ? 'disconnected' : 'resyncing', isBehind: !mayPromote(stored, side.note) },
        ...kept,
      }
    if (!device || !this.layer.isUp || modeOf(side.held.volume) === 'copied') return kept
    const { pairingError } = this.#primary
    const error = this.#error ?? pairingError
    const state = this.#isDiverged ? 'split-brain' : reportedState(device)
    const mirror = { state, resyncPercent: device.resyncPercent, isBehind: !mayPromote(device, side.note) } as const
    return { mirror: { ...mirror, ...(pairingError && { pairingError }) }, ...kept, ...(error && { error }) }
  }

  shutDown(): Promise<void> {
    return this.layer.shutDown()
  }

  resume(): void {
    this.layer.resume()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#reconciler.stop(), this.#primary.pairing.stop()])
  }

  async #run(): Promise<Requeue> {
    if (!this.layer.isUp) return
    const { held, device } = this.#side
    const { link, disk, isPrimary, isFrozen } = device
    if (isPrimary || isConnected(device)) this.layer.forgetOffers()
    const seen = [link, disk, isPrimary, isFrozen].join()
    if (seen !== this.#lastSeen) {
      this.#lastSeen = seen
      held.log.info('the mirror has changed its state', { link, disk, isPrimary, isFrozen })
      this.#primary.pairing.wake()
      if (link === 'in-sync') held.wake()
    }
    const requeue = await (held.role === 'mirror' ? this.#follow(device) : this.#primary.advance('event'))
    this.#error = undefined
    return requeue
  }

  async #follow({ disk, link, isPrimary }: DeviceStatus): Promise<Requeue> {
    const side = this.#side
    if (disk === 'failed' && !isPrimary) {
      await side.write({ ticket: 'disk error' })
      throw new Error(`the mirror on node ${side.node.name} has a disk error; check the disk, then restart Skein there`)
    }
    if (link === 'in-sync') this.#asking.reset()
    if (link !== 'down' || isPrimary) return
    if (performance.now() >= this.#nextAskMs) {
      this.#nextAskMs = performance.now() + this.#asking.nextMs()
      // A primary that is away makes its offer when it returns.
      void succeeds(side.ask(side.state.primary, { kind: 'ready' }))
    }
    return this.#nextAskMs - performance.now()
  }

  async #keepDiverged(): Promise<void> {
    const { node, held } = this.#side
    this.#isDiverged = true
    await keepDiverged(node.images, held).catch(({ message }: Error) => {
      held.log.error("this node's version of the volume was not set aside", { error: message })
    })
    this.#isDiverged = false
    held.wake()
  }
}

function reportedState({ isFrozen, link, disk }: DeviceStatus): NonNullable<HolderReport['mirror']>['state'] {
  if (isFrozen) return 'frozen'
  if (link === 'resyncing' || disk === 'inconsistent') return 'resyncing'
  return link === 'in-sync' ? 'in-sync' : 'disconnected'
}
