import { randomBytes } from 'node:crypto'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { addressOf, contains, parseCidr } from '../../../../network/address/address.ts'
import { withoutDrbd } from '../decision/mode.ts'
import { withDiskEpoch } from '../holder/decisions.ts'
import {
  decline,
  fence,
  isConnected,
  isFit,
  type MirrorDevice,
  markCurrent,
  mayForce,
  mayOffer,
  type PrimaryStep,
  primaryStep,
  sealedStep,
} from './decisions.ts'
import type { Endpoints } from './endpoints.ts'
import { withOutdatedTime } from './lost-period.ts'
import type { Side } from './side.ts'

/** An update may still be stored after this time, which the decisions allow for. */
const updateTimeoutMs = 5000
const maxSteps = 8
const retryMoveMs = 30_000

/** Carries out `primaryStep`. The steps that wait for the peer have their own reconciler, so that they never delay a fencing. */
export class Primary {
  /** Why the mirror is not connected or not current. */
  pairingError: string | undefined
  /** The peer has no ticket. */
  isConfirmed = false
  #nextOfferMs = 0
  readonly #connecting = new Backoff({ firstMs: 15_000, maxMs: 300_000 })
  readonly pairing = new Reconciler({
    reconcile: () => this.#pair(),
    failed: ({ message }) => {
      this.pairingError = `the mirror is not in sync: ${message}`
    },
    retry: { firstMs: 500, maxMs: 300_000, factor: 1.5 },
  })

  constructor(
    private readonly side: Side,
    private readonly isActive: () => boolean,
  ) {}

  peerIsReady(): void {
    this.#nextOfferMs = 0
    this.pairing.wake()
  }

  /** Takes the steps that let this node write. Call it under the lock. Only the holder promotes, because it mounts next. */
  async advance(caller: 'holder' | 'event'): Promise<void> {
    const { side } = this
    for (let steps = 0; steps < maxSteps; steps++) {
      const [step, seen] = [this.#step(), side.state]
      if (step === 'disconnect') await side.disconnect()
      else if (step === 'decline') await this.#decline(seen, side.device.disk)
      else if (step === 'fence') await this.#fence(seen)
      else if (step === 'resume') await side.drbd.resume()
      else if (step !== 'promote') return
      else return caller === 'holder' ? this.#promote() : side.held.wake()
    }
  }

  /** Makes sure that this node may write without DRBD, and that the peer cannot take over as a mirror. Throws otherwise. */
  async giveUpPeer(disk: MirrorDevice['disk']): Promise<void> {
    const { state, note, held, isOrigin } = this.side
    if (isOrigin && note.peer === undefined) return
    const change: typeof fence = (stored, seen) => fence(stored, seen) && withoutDrbd(stored, held.volume.spec)
    if (!isFit(state, { disk }, note)) await this.#decline(state, disk)
    else if (await this.#store(change, state)) return
    throw new Error('the volume has a new epoch')
  }

  #step(): PrimaryStep {
    const { side } = this
    if (!this.isActive() || side.held.role !== 'primary') return 'wait'
    return (side.isSealed ? sealedStep : primaryStep)(side.state, side.device, side.note)
  }

  async #promote(): Promise<void> {
    const { side } = this
    const { device } = side
    if (primaryStep(side.state, device, side.note) !== 'promote') return
    if (!isConnected(device)) await side.disconnect()
    // A resync may have begun before the disconnect.
    if (!mayForce(side.device)) return
    await side.drbd.promote(isConnected(device) ? 'connected' : 'alone')
    await side.write({ ticket: undefined, needsFullResync: undefined })
    this.isConfirmed = false
    this.peerIsReady()
  }

  async #fence(seen: VolumeState): Promise<void> {
    const { held, device } = this.side
    const hasWon = await this.#store(fence, seen).catch((error: Error) => {
      if (device.isPrimary && !device.isFrozen)
        throw new Error(`the mirror was not marked as outdated: ${error.message}`)
      throw new Error(
        `writes wait for the mirror or for quorum (${error.message}); if the other node is off, use \`skein volumes promote --force\``,
      )
    })
    if (!hasWon) return
    await this.side.write({ aloneEpoch: seen.epoch })
    if (seen.mirror?.state !== 'current') return
    held.event('Warning', 'MirrorOutdated', `Writes continue without the mirror on node ${seen.mirror.peer}.`)
  }

  async #decline(seen: VolumeState, disk: MirrorDevice['disk']): Promise<void> {
    const { held, node } = this.side
    const problem = `the mirror on node ${node.name} ${disk === 'failed' ? 'has a disk error' : 'may lack acknowledged writes'}`
    if (!(await this.#store(decline, seen)))
      throw new Error(`${problem}; choose a node with \`skein volumes promote --force\`, or restore a backup`)
    held.event('Warning', 'MirrorDeclined', `Node ${seen.mirror?.peer} is the primary, because ${problem}.`)
  }

  async #store(change: typeof fence, seen: VolumeState): Promise<boolean> {
    const { held, node } = this.side
    let next: VolumeState | undefined
    const update = held.update((stored) => {
      next = change(withDiskEpoch(stored, node.name, held.image.record) ?? stored, seen)
      return next && withOutdatedTime(stored, next, this.side.note.forcedEpoch === seen.epoch, Date.now())
    })
    await within(updateTimeoutMs, update, () => new Error('the cluster does not answer'))
    return next !== undefined
  }

  #pairingStep(): 'confirm' | 'offer' | undefined {
    const { side } = this
    const step = this.#step()
    if (step === 'wait' || step === 'decline' || step === 'disconnect' || !side.state.mirror) return undefined
    if (step === 'confirm') return 'confirm'
    return !side.held.seal && mayOffer(side.state, side.device) ? 'offer' : undefined
  }

  async #pair(): Promise<Requeue> {
    const { side } = this
    const step = this.#pairingStep()
    const peer = side.state.mirror?.peer
    if (step !== 'offer') this.pairingError = undefined
    if (!step || !peer) return
    const isDue = (): boolean => this.#pairingStep() === step && side.state.mirror?.peer === peer
    if (step === 'confirm') return this.#confirm(peer, isDue).then(() => this.#moveToStorageNetwork(peer))
    if (performance.now() < this.#nextOfferMs) return this.#nextOfferMs - performance.now()
    // While the peer's agent does not answer, the kernel keeps trying the old connection.
    await side.ask(peer, { kind: 'ticket' })
    const endpoints = await side.node.endpointsTo(peer, side.state.mirror!.slot)
    await side.locked(async () => isDue() && this.#offer(peer, endpoints))
    const waitMs = this.#connecting.nextMs()
    this.#nextOfferMs = performance.now() + waitMs
    return waitMs
  }

  /** Ends a connection from before the storage network was set, once that network is known to work. The next offer uses it. */
  async #moveToStorageNetwork(peer: string): Promise<Requeue> {
    const { side } = this
    const isMisplaced = (): boolean => {
      const [network, local] = [side.node.networkTo?.(peer), side.note.endpoints?.local]
      if (!network || !local || contains(parseCidr(network), addressOf(local))) return false
      const isSettled = this.isActive() && side.held.isPrimary && !side.held.seal && !side.state.handover
      return isSettled && side.state.mirror?.peer === peer && side.status()?.link === 'in-sync'
    }
    if (!isMisplaced()) return
    try {
      await side.node.endpointsTo(peer, side.state.mirror!.slot)
    } catch (error) {
      this.pairingError = `the mirror stays on its former network: ${(error as Error).message}`
      return retryMoveMs
    }
    await side.locked(async () => isMisplaced() && side.disconnect())
    this.peerIsReady()
  }

  async #offer(peer: string, { local, remote, port }: Endpoints): Promise<void> {
    const { side } = this
    const { epoch } = side.state
    const secret = randomBytes(24).toString('hex')
    this.isConfirmed = false
    await side.disconnect()
    const disk = {
      generations: await side.drbd.generations(),
      sizeBytes: side.drbd.sizeBytes,
      discarded: side.note.discarded,
    }
    await side.ask(peer, { kind: 'offer', epoch, endpoints: { local: remote, remote: local, port }, secret, ...disk })
    // The peer's ticket now keeps it from being promoted. DRBD would complete the frozen writes before the resync anyway.
    if (side.device.isFrozen && side.note.peer === peer) await side.drbd.resume()
    await side.connect(peer, { local, remote, port }, secret)
    if (this.#nextOfferMs === 0) this.pairingError = undefined
    else this.pairingError = `the mirror does not connect; allow TCP port ${port} between ${local} and ${remote}`
  }

  async #confirm(peer: string, isDue: () => boolean): Promise<void> {
    const { side } = this
    this.#nextOfferMs = 0
    this.#connecting.reset()
    if (!this.isConfirmed) {
      const { ticket } = await side.ask(peer, { kind: 'ticket' })
      if (!isDue()) return
      if (ticket) await side.ask(peer, { kind: 'ticket', returned: ticket })
      this.isConfirmed = true
      side.held.wake()
    }
    await side.locked(async () => {
      if (!isDue()) return
      const seen = side.state
      await side.write({ aloneEpoch: undefined })
      if (seen.mirror?.state === 'outdated' && (await this.#store(markCurrent, seen)))
        side.held.event('Normal', 'MirrorCurrent', `The mirror on node ${peer} has every write.`)
    })
  }
}
