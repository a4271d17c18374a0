/** How a primary adds DRBD below its filesystem, and continues without it. See DESIGN.md. */
import { modeOf } from '../../../../../api/object/volume-kind.ts'
import { trustsPeer, withoutDrbd } from '../decision/mode.ts'
import type { HeldState } from './held-state.ts'
import { lead } from './primary-steps.ts'
import { publishReadiness } from './replica-mode.ts'
import { checkStart } from './start-check.ts'

/** The holder does nothing else while the pods stop. */
const maxGraceMs = 300_000

export class PrimaryMode {
  /** DRBD is added as soon as no pod uses the volume. */
  #isDue = false
  /** After a failure, the next attempt waits until a pod has used the volume again. */
  #failure: 'recent' | 'earlier' | undefined

  constructor(private readonly held: HeldState) {}

  /** Otherwise a pod's successor could mount the volume before the holder has noticed the gap. */
  get delaysMounts(): boolean {
    return this.#isDue && !this.#isUsed
  }

  get #isUsed(): boolean {
    return this.held.parts.users.isUsed(this.held.name)
  }

  /** As `lead`, with DRBD where it is wanted and works. */
  async lead(): Promise<number | undefined> {
    const { held } = this
    const epoch = await this.#leadAsPossible().catch((error: unknown) => {
      this.#isDue = false
      throw error
    })
    if (this.#failure && this.#isUsed) this.#failure = 'earlier'
    this.#isDue = this.#wantsLayer() && !(await held.lacksDrbd()) && this.#wantsLayer()
    if (!this.#isDue || this.#isUsed) return epoch
    this.#isDue = false
    try {
      await held.unmount()
      await held.image.note({ isLayered: true })
      this.#failure = undefined
      return await lead(held)
    } catch (error) {
      this.#failure = 'recent'
      await this.#removeLayer((error as Error).message)
      return this.#leadAsPossible()
    }
  }

  /** The steps that need quorum. */
  async publish(): Promise<void> {
    const { held } = this
    const { spec, status } = held.volume
    const request = spec.mirrorRequest
    if (!held.isPrimary || status.handover) return
    if (request !== undefined && request !== status.observedMirrorRequest) return this.#restartPods(request)
    if (spec.mode === 'copied' && status.mirror && !held.layer) return this.#giveUpPeer()
    const obstacle = this.#failure ? 'failed' : this.#isDue ? 'in-use' : undefined
    if (spec.prefersMirror) await publishReadiness(held, held.layer ? 'ready' : obstacle)
  }

  #wantsLayer(): boolean {
    const {
      volume: { spec, status },
      layer,
      role,
      seal,
      parts,
    } = this.held
    if (layer || role !== 'primary' || seal || status.handover || status.trashedAt || parts.isShuttingDown?.())
      return false
    return (spec.prefersMirror === true || spec.mode === 'mirrored') && this.#failure !== 'recent'
  }

  async #leadAsPossible(): Promise<number | undefined> {
    const { held } = this
    if (held.layer && (await held.lacksDrbd()) && !held.image.isMounted) {
      if (held.volume.status.mirror) await checkStart(held)
      await this.#removeLayer('this node cannot use it; see skein check')
    }
    // A restored cluster may have forgotten that the mirror was given up.
    if (!held.layer && trustsPeer(held.volume.status)) await this.#giveUpPeer()
    try {
      return await lead(held)
    } catch (error) {
      // Without a peer, DRBD protects nothing, so it must not keep the volume down.
      if (!held.layer || modeOf(held.volume) === 'mirrored' || held.image.isMounted || held.parts.isShuttingDown?.())
        throw error
      await this.#removeLayer((error as Error).message)
      return lead(held)
    }
  }

  async #removeLayer(reason: string): Promise<void> {
    const { held } = this
    if (held.layer) await held.unmount()
    await held.layer?.remove()
    held.log.warn('the volume continues without DRBD', { reason })
    held.event('Warning', 'MirrorUnavailable', `Node ${held.parts.nodeName} continues without DRBD: ${reason}`)
  }

  async #giveUpPeer(): Promise<void> {
    const { held } = this
    await held.update((state, { spec }) =>
      state.primary === held.parts.nodeName ? withoutDrbd(state, spec) : undefined,
    )
  }

  /** The request is stored as observed first, so that no crash or failure can restart the pods twice. */
  async #restartPods(request: string): Promise<void> {
    const { held } = this
    const { suspension } = held.parts
    let isNew = false
    await held.update(({ mirrorReadiness: _, ...state }) => {
      isNew = state.observedMirrorRequest !== request && state.primary === held.parts.nodeName
      return isNew ? { ...state, observedMirrorRequest: request } : undefined
    })
    this.#failure = undefined
    const pods = held.users().map(({ pod }) => pod)
    // A Job's pod would fail instead of restarting.
    if (!isNew || !this.#isDue || pods.some(({ spec }) => (spec?.restartPolicy ?? 'Always') !== 'Always')) return
    held.event('Normal', 'AddingMirror', 'The pods restart once, so that the volume can become a mirror.')
    try {
      await suspension?.suspend(pods, maxGraceMs)
    } finally {
      if (!held.parts.isShuttingDown?.()) suspension?.resume(pods)
    }
  }
}
