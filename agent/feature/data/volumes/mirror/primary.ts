import { dirname } from 'node:path'
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { killWithoutWaiting } from '../../../../worker/runtime/cgroup-signals.ts'
import { withDiskEpoch } from '../holder/decisions.ts'
import { succeeds } from '../image/program.ts'
import {
  countAfter,
  decline,
  dueOutdating,
  fence,
  hasPermit,
  hasWaived,
  isFit,
  isForced,
  markCurrent,
  primaryStep,
} from './decisions.ts'
import { withOutdatedTime } from './lost-period.ts'
import type { Side } from './side.ts'

/** An update may still be stored after this time, which the decisions allow for. */
const updateTimeoutMs = 5000
/** How long requests wait for a standby that has gone, and for the first connection. Its process may only be restarting. */
const patienceMs = { lost: 1000, opened: 3000 }
const maxSteps = 8

/** Carries out the decisions of a primary. Call every method under the lock. */
export class Primary {
  /** Undefined while the primary serves. */
  #overdueAtMs: number | undefined

  constructor(private readonly side: Side) {}

  /** Opens the closed image, or passes the volume on and throws. */
  async open(): Promise<void> {
    const { side } = this
    const obstacle = await side.node.obstacle()
    const { state, note, header } = side
    if (side.held.role !== 'primary') throw new Error("this node's role has changed")
    if (obstacle || !isFit(state, header!, note)) {
      const problem = `the mirror on node ${side.node.name} ${obstacle ? `cannot run (${obstacle})` : 'may lack acknowledged writes'}`
      if (await this.#decline(state, problem)) throw new Error('the volume has a new primary')
      throw new Error(`${problem}; choose a node with \`skein volumes promote --force\`, or restore a backup`)
    }
    if (hasWaived(note)) await side.write({ waiver: { ...note.waiver!, state: 'ended' } })
    await side.openPrimary(isForced(state, note))
    await side.write({ isDistrusted: undefined })
    this.#overdueAtMs = performance.now() + patienceMs.opened
  }

  /** Takes the steps that are due, and returns when to look again. */
  async advance(): Promise<Requeue> {
    const { side } = this
    for (let steps = 0; steps < maxSteps; steps++) {
      const { state, status, note } = side
      if (status?.role !== 'primary' || side.held.role !== 'primary') return
      this.#overdueAtMs = status.isServing ? undefined : (this.#overdueAtMs ?? performance.now() + patienceMs.lost)
      const leftMs = (this.#overdueAtMs ?? Infinity) - performance.now()
      const step = primaryStep(state, status, note, leftMs <= 0, side.held.seal !== undefined)
      if (step === 'wait') return leftMs > 0 && leftMs < Infinity ? leftMs : undefined
      if (step === 'give-up') await this.#giveUp(state, status.stopReason!.message)
      else if (step === 'disconnect') await side.request('disconnect', {})
      else if (step === 'advance-epoch') await side.openPrimary()
      else if (step === 'force') await side.request('continueAlone', dueOutdating(status.header, note)!)
      else if (step === 'use-permit')
        await side.write({ permitUse: { epoch: state.epoch, count: status.header.outdatedCount + 1 } })
      else if (step === 'fence') await this.#continueAlone(state)
      else await this.#confirm(state)
    }
    return patienceMs.lost
  }

  /** Stores that the standby is outdated, and returns the count with which this node may continue alone. Throws if it may not. */
  async fence(seen: VolumeState = this.side.state): Promise<number> {
    const usedCount = this.side.header?.outdatedCount ?? 0
    const fenced = await this.#store((stored) => fence(stored, seen, usedCount), seen)
    if (!fenced) throw new Error('the volume has a new epoch')
    return countAfter(fenced, usedCount)
  }

  /** Makes all held and later I/O fail, so that the filesystem can be unmounted. The pods never see that error. */
  async abort(): Promise<void> {
    const { side } = this
    const users = side.held.users()
    // This keeps the pods from being restarted. It cannot finish while their I/O is held, so the holder repeats it afterwards.
    void succeeds(side.held.killUsers())
    for (const { freezer } of users) killWithoutWaiting(dirname(freezer))
    if (side.status) await side.request('close', {})
  }

  async #continueAlone(seen: VolumeState): Promise<void> {
    const { side } = this
    const count = await this.fence(seen).catch(({ message }: Error) => {
      if (side.status?.isServing) throw new Error(`the mirror was not marked as outdated: ${message}`)
      throw new Error(
        `writes wait for the mirror or for quorum (${message}); if the other node is off, use \`skein volumes promote --force\``,
      )
    })
    await side.request('continueAlone', { epoch: seen.epoch, count })
    if (seen.mirror?.state !== 'current') return
    side.held.event('Warning', 'MirrorOutdated', `Writes continue without the mirror on node ${seen.mirror.peer}.`)
  }

  async #confirm(seen: VolumeState): Promise<void> {
    if (await this.#store((stored) => markCurrent(stored, seen), seen))
      this.side.held.event('Normal', 'MirrorCurrent', `The mirror on node ${seen.mirror?.peer} has every write.`)
  }

  /** Without a current standby, the holder opens the image again, which turns the error into the equivalent of a power cut. */
  async #giveUp(seen: VolumeState, reason: string): Promise<void> {
    const { held, node, status, note } = this.side
    const problem = `the mirror on node ${node.name} has stopped: ${reason}`
    held.event('Warning', 'MirrorFailed', `The pods restart, because ${problem}.`)
    if (!status?.header.isAlone && !(status && hasPermit(status.header, note)))
      await succeeds(this.#decline(seen, problem))
    await this.abort()
    held.wake()
  }

  async #decline(seen: VolumeState, problem: string): Promise<boolean> {
    if (!(await this.#store((stored) => decline(stored, seen), seen))) return false
    this.side.held.event('Warning', 'MirrorDeclined', `Node ${seen.mirror?.peer} is the primary, because ${problem}.`)
    return true
  }

  /** Returns what `change` has returned for the stored state. */
  async #store(
    change: (stored: VolumeState) => VolumeState | undefined,
    seen: VolumeState,
  ): Promise<VolumeState | undefined> {
    const { held, node, note, header } = this.side
    const hasUsedPermit = note.permitUse?.epoch === seen.epoch && note.permitUse.count === header?.outdatedCount
    const beganEarlier = note.forced?.epoch === seen.epoch || hasUsedPermit
    let next: VolumeState | undefined
    const update = held.update((stored) => {
      next = change(withDiskEpoch(stored, node.name, held.image.record) ?? stored)
      return next && withOutdatedTime(stored, next, beganEarlier, Date.now())
    })
    await within(updateTimeoutMs, update, () => new Error('the cluster does not answer'))
    return next
  }
}
