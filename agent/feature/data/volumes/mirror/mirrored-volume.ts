import type { VolumeStatus } from '../../../../../mesh/mirror/service/control.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { isCurrentPeer } from '../decision/handover.ts'
import type { HeldVolume, VolumeHooks } from '../holder/plugin.ts'
import type { HolderReport } from '../holder/report.ts'
import { succeeds } from '../image/program.ts'
import { force, hasPermit, hasWaived, isConnected, isInSync, mayPromote } from './decisions.ts'
import { divergedVersions, openDiverged } from './diverged.ts'
import { MirrorLayer } from './layer.ts'
import { forcedLoss } from './lost-period.ts'
import { Pairing } from './pairing.ts'
import type { MirrorMessage } from './peer-rpc.ts'
import { Primary } from './primary.ts'
import { type MirrorNode, Side } from './side.ts'
import { Standby } from './standby.ts'
import { Waiver } from './waiver.ts'
import { WeeklyCheck } from './weekly-check.ts'

/** A mirrored volume on this node. It has its own reconciler, because the holder's may be blocked by the frozen filesystem. */
export class MirroredVolume implements VolumeHooks {
  readonly layer: MirrorLayer
  readonly #side: Side
  readonly #primary: Primary
  readonly #standby: Standby
  readonly #pairing: Pairing
  readonly #waiver: Waiver
  readonly #check: WeeklyCheck
  #error: string | undefined
  #lastSeen = ''
  #opening: Promise<void> | undefined
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#side.locked(() => this.#run()),
    failed: ({ message }) => {
      if (message !== this.#error) this.#side.held.log.warn('the mirror is not ready; trying again', { error: message })
      this.#error = message
    },
    retry: { firstMs: 250, maxMs: 3000 },
  })

  constructor(
    node: MirrorNode,
    held: HeldVolume,
    createLayer = (...parts: ConstructorParameters<typeof MirrorLayer>): MirrorLayer => new MirrorLayer(...parts),
  ) {
    this.#side = new Side(node, held)
    this.#primary = new Primary(this.#side)
    this.#standby = new Standby(this.#side)
    this.#pairing = new Pairing(this.#side)
    this.#waiver = new Waiver(this.#side)
    this.#check = new WeeklyCheck(this.#side)
    this.layer = createLayer(this.#side, this.#primary, this.#standby, () => this.volumeChanged())
  }

  get isStopped(): boolean {
    return this.#reconciler.isStopped
  }

  /** See `PodGates.staysHere`. */
  get staysHere(): boolean {
    const { held, header, note } = this.#side
    return !this.isStopped && held.role === 'primary' && header !== undefined && hasPermit(header, note)
  }

  async reconcile(): Promise<void> {
    this.volumeChanged()
    this.#opening ??= openDiverged(this.#side.node.images, this.#side.held)
    await this.#opening
  }

  volumeChanged(): void {
    this.#side.changed.notify()
    if (!this.#side.status) return
    this.#reconciler.wake()
    this.#pairing.reconciler.wake()
    this.#waiver.reconciler.wake()
  }

  /** The volume's status in the mirror process has changed, or that process has ended. */
  statusChanged(): void {
    const { status, held } = this.#side
    this.#side.changed.notify()
    this.#reconciler.wake()
    const now = status && { role: status.role, link: isConnected(status) ? status.link : 'absent' }
    const seen = now ? [now.role, now.link, status.isServing, status.route?.remote].join() : ''
    if (seen === this.#lastSeen) return
    this.#lastSeen = seen
    held.log.info('the mirror has changed its state', {
      ...(now ?? { role: 'closed' }),
      isAlone: status?.header.isAlone,
      problem: (status?.stopReason ?? status?.linkProblem)?.message,
    })
    this.#pairing.reconciler.wake()
    this.#waiver.reconciler.wake()
    held.wake()
  }

  async answer(from: string, message: MirrorMessage): Promise<void> {
    if (message.kind === 'offer') await this.#side.locked(() => this.#standby.answer(from, message))
    else if (message.kind === 'waiver') {
      await this.#side.locked(() => this.#waiver.answer(from, message.notice))
      this.#reconciler.wake()
    } else if (message.kind === 'ready' && from === this.#side.state.mirror?.peer) this.#pairing.standbyIsReady()
  }

  isFlushed(to: string): boolean {
    const { status, state, held, note } = this.#side
    return status?.role === 'primary' && isInSync(status, note) && !held.image.isMounted && isCurrentPeer(state, to)
  }

  /** Without write intents, the successor's first resync compares nothing. After a failure it only takes longer. */
  handingOver(): void {
    if (this.#side.status) void succeeds(this.#side.request('clearIntents', {}))
  }

  force(): Promise<{ epoch: number }> {
    const side = this.#side
    return side.locked(async () => {
      const { state, node, held } = side
      const header = await side.load()
      if (!header) throw new Error(`the mirror on node ${node.name} is not set up yet`)
      const forced = force(state, node.name, { header, link: side.status?.link ?? 'absent' }, held.seal !== undefined)
      if ('refusal' in forced) throw new Error(forced.refusal)
      const { epoch } = forced
      const loss = state.primary !== node.name && { loss: forcedLoss(state, epoch, Date.now()) }
      if (side.status) await side.request('disconnect', {})
      const notes = { mirror: { ...side.note, forced }, ...loss }
      await held.image.note({ epoch, primaryEpoch: epoch, sealedAt: undefined, notes })
      held.log.warn('an administrator forced this node to be the primary', { epoch })
      this.volumeChanged()
      held.wake()
      return { epoch }
    })
  }

  report(): Partial<HolderReport> {
    const { node, held, state, status, header, note } = this.#side
    const diverged = divergedVersions(node.images, held.name)
    const kept = diverged.length > 0 ? { diverged } : {}
    if (!header || !state.mirror || !held.image.record.isLayered) return kept
    const pairingError = this.#pairing.error
    const diskError = status?.isDiskFull ? 'its disk is full; free some space there' : status?.stopReason?.message
    const error = (diskError && `the image on node ${node.name} waits: ${diskError}`) ?? this.#error ?? pairingError
    const mirror = {
      state: this.#standby.isDiverged ? 'split-brain' : header.isConsistent ? reportedState(status) : 'resyncing',
      resyncPercent: status?.resyncPercent,
      isBehind: !mayPromote(header) || status?.stopReason !== undefined,
      ...(hasWaived(note) && { hasWaived: true }),
      ...(held.role === 'primary' && note.check?.last),
      ...(pairingError && { pairingError }),
    } as const
    return { mirror, ...kept, ...(error && { error }) }
  }

  shutDown(): Promise<void> {
    return this.layer.shutDown()
  }

  resume(): void {
    this.layer.resume()
  }

  async stop(): Promise<void> {
    await Promise.all([this.#reconciler.stop(), this.#pairing.reconciler.stop(), this.#waiver.stop()])
  }

  async #run(): Promise<Requeue> {
    const isPrimary = this.#side.held.role === 'primary'
    const delayMs = await (isPrimary ? this.#primary : this.#standby).advance()
    this.#error = undefined
    return delayMs ?? this.#check.advance()
  }
}

/** Of a consistent image. A standby stays promotable while it is only compared, so that does not count as a resync. */
function reportedState(status: VolumeStatus | undefined): NonNullable<HolderReport['mirror']>['state'] {
  if (status?.link === 'in-sync') return 'in-sync'
  if (status?.role !== 'primary') return 'disconnected'
  if (!status.isServing) return 'frozen'
  return isConnected(status) ? 'resyncing' : 'disconnected'
}
