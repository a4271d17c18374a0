import { isIP } from 'node:net'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { succeeds } from '../image/program.ts'
import { acceptsOffer, hasDiverged, isConnected } from './decisions.ts'
import { keepDiverged } from './diverged.ts'
import type { Offer } from './peer-rpc.ts'
import { mirrorPort } from './route.ts'
import type { Side } from './side.ts'

/** After a disk error, the image is opened again this much later. */
const reopenMs = 30_000

/** The agent's part on the standby. Call every method under the lock. */
export class Standby {
  /** The image is being set aside. */
  isDiverged = false
  /** The machine is shutting down. A resync would take back the primary's permission to continue alone. */
  isLeaving = false
  readonly #pauses = new Backoff({ firstMs: 5000, maxMs: 300_000 })
  #nextAskMs = 0
  #reopenAtMs: number | undefined

  constructor(private readonly side: Side) {}

  async open(): Promise<void> {
    await this.side.request('openStandby', this.side.files)
    this.#nextAskMs = 0
    this.#reopenAtMs = undefined
  }

  /** Takes the steps that are due, and returns when to look again. */
  async advance(): Promise<Requeue> {
    const { side } = this
    const { status, state, note, held } = side
    if (status?.role !== 'standby' || held.role !== 'mirror') return
    if (status.stopReason) {
      this.#reopenAtMs ??= performance.now() + reopenMs
      if (performance.now() < this.#reopenAtMs) return this.#reopenAtMs - performance.now()
      return side.request('close', {})
    }
    if (status.route && note.peer !== state.primary) await side.request('disconnect', {})
    if (isConnected(status)) this.#pauses.reset()
    if (side.status?.route || this.isLeaving) return
    if (performance.now() >= this.#nextAskMs) {
      this.#nextAskMs = performance.now() + this.#pauses.nextMs()
      // A primary that is away makes its offer when it returns.
      void succeeds(side.ask(state.primary, { kind: 'ready' }))
    }
    return this.#nextAskMs - performance.now()
  }

  async answer(from: string, offer: Offer): Promise<void> {
    const { side } = this
    const { status, state, node } = side
    const { local, remote, port } = offer.route
    if (!acceptsOffer(state, node.name, from, offer))
      throw new Error(`node ${node.name} is not the mirror of node ${from} in epoch ${offer.epoch}`)
    if (!isIP(local) || !isIP(remote) || port !== mirrorPort) throw new Error('the offer has invalid addresses')
    if (status?.role !== 'standby') throw new Error(`node ${node.name} has not set up its image yet`)
    if (this.isLeaving) throw new Error(`node ${node.name} is shutting down`)
    if (status.stopReason) throw new Error(`on node ${node.name}, ${status.stopReason.message}`)
    if (this.isDiverged || hasDiverged(state, status.header, offer)) {
      if (!this.isDiverged) void this.#keepDiverged()
      throw new Error(`both nodes have written, and node ${node.name} is setting its version aside`)
    }
    await side.write({ peer: from, forced: undefined, isDistrusted: undefined })
    await side.request('accept', { local, remote, port, key: offer.key })
  }

  async #keepDiverged(): Promise<void> {
    const { node, held } = this.side
    this.isDiverged = true
    await keepDiverged(node.images, held).catch(({ message }: Error) => {
      held.log.error("this node's version of the volume was not set aside", { error: message })
    })
    this.isDiverged = false
    held.wake()
  }
}
