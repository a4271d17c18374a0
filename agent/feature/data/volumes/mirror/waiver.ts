import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { hasWaived, isConnected, nextWaiver, permitRefusal, type WaiverNotice } from './decisions.ts'
import type { Side } from './side.ts'

/** Longer than an election, and than a connection outlives a dead primary. Neither may cost the failover. */
const patienceMs = 5000

/** The standby waives its automatic promotion while there is no third vote. It waits for the primary's agent, so it has its own reconciler. */
export class Waiver {
  #dueAtMs: number | undefined
  /** What the primary has confirmed during this connection. */
  #told: WaiverNotice | undefined
  #unwatch: (() => void) | undefined
  readonly reconciler = new Reconciler({
    reconcile: () => this.#run(),
    failed: ({ message }) => {
      this.#dueAtMs = undefined
      this.side.held.log.debug('the waiver of the failover has not changed; trying again', { error: message })
    },
    retry: { firstMs: 250, maxMs: 3000 },
  })

  constructor(private readonly side: Side) {}

  /** The primary's part. Call it under the lock. */
  async answer(from: string, notice: WaiverNotice): Promise<void> {
    const { side } = this
    const { status, state, note, held, node } = side
    if (status?.role !== 'primary' || held.role !== 'primary') throw new Error(`node ${node.name} is not the primary`)
    const refusal = permitRefusal(state, status, note, from, notice)
    if (refusal) throw new Error(refusal)
    await side.write({ permit: notice })
    if (!notice.isGiven && held.users().some(({ pod }) => node.isUnguarded?.(pod)))
      throw new Error('the guard has not taken the pods over yet')
  }

  async stop(): Promise<void> {
    await this.reconciler.stop()
    this.#unwatch?.()
  }

  get #isConnected(): boolean {
    const { status, held } = this.side
    return held.role === 'mirror' && status?.role === 'standby' && isConnected(status)
  }

  async #run(): Promise<Requeue> {
    const { side } = this
    const { thirdVote } = side.node
    if (!thirdVote || !this.#isConnected) {
      this.#unwatch?.()
      this.#dueAtMs = this.#told = this.#unwatch = undefined
      return
    }
    this.#unwatch ??= thirdVote.watch(() => this.reconciler.wake())
    const isNeeded = (): boolean => !thirdVote.existsFor(side.held.volume)
    const next = nextWaiver(side.note, isNeeded())
    if (next?.state === 'given') {
      if (performance.now() < (this.#dueAtMs ?? 0)) return this.#dueAtMs! - performance.now()
      // The primary's agent must be there at both ends of the wait, or its own absence would be the cause.
      await side.ask(side.state.primary, { kind: 'ping' })
      if (this.#dueAtMs === undefined) {
        this.#dueAtMs = performance.now() + patienceMs
        return patienceMs
      }
    }
    this.#dueAtMs = undefined
    await side.locked(async () => {
      const isStillDue = next && Bun.deepEquals(next, nextWaiver(side.note, isNeeded()))
      if (isStillDue && this.#isConnected) await side.write({ waiver: next })
    })
    if (this.#isConnected && hasWaived(side.note)) await this.#tell()
  }

  async #tell(): Promise<void> {
    const { side } = this
    const { status, state, note, held } = side
    const { serial, state: stage } = note.waiver!
    const notice = { epoch: state.epoch, imageId: status!.header.imageId, serial, isGiven: stage === 'given' }
    if (Bun.deepEquals(notice, this.#told) || (!notice.isGiven && status!.link !== 'in-sync')) return
    await side.ask(state.primary, { kind: 'waiver', notice })
    if (!notice.isGiven)
      await side.locked(
        async () => side.note.waiver?.serial === serial && side.write({ waiver: { serial, state: 'ended' } }),
      )
    held.log.info(
      notice.isGiven
        ? 'there is no third vote, so the primary may continue without this node, and failover is manual'
        : 'the third vote is back, so failover is automatic again',
    )
    this.#told = notice
    held.wake()
  }
}
