import { randomBytes } from 'node:crypto'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { addressOf, contains, parseCidr } from '../../../../network/address/address.ts'
import { isConnected, mayOffer } from './decisions.ts'
import type { Side } from './side.ts'

const retryMoveMs = 30_000

/** Gives both mirror processes a route and a key. It waits for the standby's agent, so it must never delay a fencing. */
export class Pairing {
  /** Why the standby is not connected. */
  error: string | undefined
  /** Undefined while the two are connected. */
  #nextOfferMs: number | undefined
  #offers = 0
  readonly #pauses = new Backoff({ firstMs: 3000, maxMs: 300_000 })
  readonly reconciler = new Reconciler({
    reconcile: () => this.#run(),
    failed: ({ message }) => {
      this.error = `the mirror is not in sync: ${message}`
    },
    retry: { firstMs: 250, maxMs: 300_000, factor: 1.5 },
  })

  constructor(private readonly side: Side) {}

  standbyIsReady(): void {
    this.#nextOfferMs = 0
    this.reconciler.wake()
  }

  #isDue(peer: string): boolean {
    const { state, status, held } = this.side
    const isPrimary = held.role === 'primary' && status?.role === 'primary'
    return isPrimary && state.mirror?.peer === peer && mayOffer(state, status)
  }

  async #run(): Promise<Requeue> {
    const { status, state } = this.side
    const peer = state.mirror?.peer
    if (!peer || !this.#isDue(peer)) {
      this.error = undefined
      this.#offers = 0
      if (!peer || status?.role !== 'primary' || status.link !== 'in-sync') return
      this.#pauses.reset()
      // A standby that has restarted may ask before the primary notices the broken connection.
      if (this.#nextOfferMs !== 0) this.#nextOfferMs = undefined
      return this.#moveToStorageNetwork(peer)
    }
    // The process redials with the key that it has, which is enough unless the standby has restarted or moved.
    this.#nextOfferMs ??= performance.now() + this.#pauses.nextMs()
    if (!status?.route || performance.now() >= this.#nextOfferMs) await this.#offer(peer)
    return this.#nextOfferMs - performance.now()
  }

  async #offer(peer: string): Promise<void> {
    const { side } = this
    const route = await side.node.routeTo(peer)
    if (!this.#isDue(peer)) return
    const { header, linkProblem } = side.status!
    const { epoch, imageId } = header
    const key = randomBytes(32).toString('hex')
    const { local, remote, port } = route
    const isForced = side.note.forced?.epoch === epoch
    await side.ask(peer, {
      kind: 'offer',
      epoch,
      imageId,
      isForced,
      key,
      route: { local: remote, remote: local, port },
    })
    await side.locked(async () => {
      if (side.status?.role !== 'primary' || side.state.mirror?.peer !== peer) return
      // Otherwise the connection to a former standby would count as one to this node.
      if (side.note.peer !== peer) await side.request('disconnect', {})
      await side.write({ peer })
      await side.request('connect', { ...route, key })
    })
    this.#nextOfferMs = performance.now() + this.#pauses.nextMs()
    const isUnreachable = !linkProblem || linkProblem.code === 'disconnected'
    const advice = isUnreachable ? `allow TCP port ${port} between ${local} and ${remote}` : linkProblem.message
    this.error = this.#offers++ === 0 ? undefined : `the mirror does not connect; ${advice}`
  }

  /** Ends a connection from before the storage network was set, once that network is known to work. The next offer uses it. */
  async #moveToStorageNetwork(peer: string): Promise<Requeue> {
    const { side } = this
    const isMisplaced = (): boolean => {
      const [network, status] = [side.node.networkTo(peer), side.status]
      if (!network || !status?.route || contains(parseCidr(network), addressOf(status.route.local))) return false
      return side.held.isPrimary && !side.state.handover && side.state.mirror?.peer === peer && isConnected(status)
    }
    if (!isMisplaced()) return
    try {
      await side.node.routeTo(peer)
    } catch (error) {
      this.error = `the mirror stays on its former network: ${(error as Error).message}`
      return retryMoveMs
    }
    await side.locked(async () => isMisplaced() && side.request('disconnect', {}))
  }
}
