/** How a primary puts the mirror below a plain image. See DESIGN.md. */
import { conversionOf } from '../decision/conversion-fence.ts'
import { trustsPeer } from '../decision/mode.ts'
import { withOutdatedMirror } from '../decision/primary-change.ts'
import type { HeldState } from './held-state.ts'
import { maxGraceMs, survivesRestart } from './pod-restart.ts'
import { lead } from './primary-steps.ts'
import { publishReadiness } from './replica-mode.ts'

export class PrimaryMode {
  /** The mirror is added as soon as no pod uses the volume. */
  #isDue = false
  /** What the pods were last restarted for. */
  #restartPurpose: string | undefined
  /** After a failure, the next attempt waits until a pod has used the volume again. */
  #failure: 'recent' | 'earlier' | undefined

  constructor(private readonly held: HeldState) {}

  /** Otherwise a pod's successor could mount the volume before the holder has noticed the gap. */
  get delaysMounts(): boolean {
    return (this.#isDue || this.#growsOffline) && !this.#isUsed
  }

  get #growsOffline(): boolean {
    const { held } = this
    return held.isPrimary && !held.seal && held.image.growsAtNextMount === true
  }

  get #isUsed(): boolean {
    return this.held.parts.users.isUsed(this.held.name)
  }

  /** As `lead`, with the mirror where it is wanted. */
  async lead(): Promise<number | undefined> {
    const { held } = this
    if (this.#growsOffline && !this.#isUsed) await held.unmount()
    const epoch = await this.#leadAsPossible().catch((error: unknown) => {
      this.#isDue = false
      throw error
    })
    if (this.#failure && this.#isUsed) this.#failure = 'earlier'
    this.#isDue = this.#wantsLayer()
    if (!this.#isDue || this.#isUsed) return epoch
    this.#isDue = false
    await held.unmount()
    await held.image.close()
    await held.image.note({ isLayered: true, notes: { mirror: undefined } })
    this.#failure = undefined
    return this.#leadAsPossible()
  }

  /** The steps that need quorum, or take long. */
  async publish(): Promise<void> {
    const { held } = this
    const { spec, status } = held.volume
    if (!held.isPrimary || status.handover) return
    const hasNeighbour = status.mirror !== undefined || status.copies.length > 0
    const pods = held.users().map(({ pod }) => pod)
    const mayRestart = pods.length > 0 && pods.every(survivesRestart)
    if (this.#isDue && hasNeighbour && mayRestart) await this.#restartPods('AddingMirror', 'become a mirror')
    if (this.#growsOffline && mayRestart)
      await this.#restartPods(
        'Resizing',
        `grow to ${Math.ceil(held.image.record.sizeBytes / 2 ** 20)}Mi on a node without CAP_SYS_RESOURCE`,
      )
    const obstacle = this.#failure ? 'failed' : this.#isDue && !mayRestart ? 'in-use' : undefined
    if (spec.prefersMirror) await publishReadiness(held, held.layer ? 'ready' : obstacle)
  }

  #wantsLayer(): boolean {
    const { volume, layer, role, seal, parts } = this.held
    const { spec, status } = volume
    if (layer || role !== 'primary' || seal || status.handover || status.trashedAt || parts.isShuttingDown?.())
      return false
    const isWanted = spec.prefersMirror === true || spec.mode === 'mirrored'
    return isWanted && !conversionOf(status, spec.claim) && parts.canMirror?.() === true && this.#failure !== 'recent'
  }

  async #leadAsPossible(): Promise<number | undefined> {
    const { held } = this
    // A restored cluster may have forgotten that the image is plain.
    if (!held.layer && trustsPeer(held.volume.status))
      await held.update((state) => (state.primary === held.parts.nodeName ? withOutdatedMirror(state) : undefined))
    try {
      return await lead(held)
    } catch (error) {
      // Without a standby, the mirror protects nothing yet, so it must not keep the volume down.
      const isStartError = held.layer && !held.image.isMounted && !held.isWaiting && !held.parts.isShuttingDown?.()
      if (!isStartError || held.volume.status.mirror) throw error
      // After a boot, this node may see a state from before the standby was added.
      if ((await held.update(() => undefined)).status.mirror) throw error
      await this.#removeLayer((error as Error).message)
      return lead(held)
    }
  }

  async #removeLayer(reason: string): Promise<void> {
    const { held } = this
    this.#failure = 'recent'
    await held.layer?.remove()
    held.log.warn('the mirror was not set up', { reason })
    held.event('Warning', 'MirrorUnavailable', `Node ${held.parts.nodeName} could not set the mirror up: ${reason}`)
  }

  async #restartPods(reason: string, purpose: string): Promise<void> {
    if (this.#restartPurpose === purpose) return
    const { held } = this
    const { suspension } = held.parts
    const pods = held.users().map(({ pod }) => pod)
    this.#restartPurpose = purpose
    held.event('Normal', reason, `The pods restart once, so that the volume can ${purpose}.`)
    try {
      await suspension?.suspend(pods, maxGraceMs)
    } finally {
      if (!held.parts.isShuttingDown?.()) suspension?.resume(pods)
    }
  }
}
