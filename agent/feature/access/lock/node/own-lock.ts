import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { recoverySlot } from '../method/wrapping.ts'
import { type Header, readHeader, writeHeader } from '../state/header.ts'
import type { LockStatus } from '../state/rpc.ts'
import { writeVolumeSlots } from '../state/volume-slot.ts'
import { type Candidate, candidatesFor, enrol, idOf, noHolderReason } from './enrolment.ts'
import type { LockContext } from './needs.ts'
import { currentRecoveryKey } from './recovery-key.ts'
import { prepareRotation } from './rotation.ts'

const trialEveryMs = 24 * 3600_000
const retries = { firstMs: 2000, maxMs: 3600_000 }

interface Trial {
  /** A change of these makes the next trial due at once. */
  inputs: string
  dueMs: number
  backoff: Backoff
  problem?: string
}

/** The lock of this node while it is unlocked. Follows the members, their addresses and the recovery key. */
export class OwnLock {
  readonly #changing = new Semaphore(1)
  readonly #trials = new Map<string, Trial>()
  #recoveryDueMs = 0
  readonly reconciler: Reconciler = new Reconciler({
    reconcile: () => this.#changing.run(() => this.#reconcile()),
    failed: ({ message }) => this.context.log.warn('the unlock methods were not updated', { error: message }),
    retry: retries,
    cooldownMs: () => 1000,
  })

  constructor(
    private readonly context: LockContext,
    public header: Header,
    public diskKey: Buffer,
    private readonly changed: () => void,
  ) {}

  /** Every slot, and an entry with a problem for each chosen method that has none. */
  get unlockers(): LockStatus['unlockers'] {
    const { methods, slots } = this.header
    const empty = methods.filter((method) => !slots.some((slot) => slot.method === method))
    const problemOf = (method: string) => [...this.#trials].find(([id]) => id.startsWith(method))?.[1].problem
    return [
      ...slots.map((slot) => ({
        method: slot.method,
        source: slot.source,
        problem:
          slot.holder && !this.context.members.node(slot.holder)
            ? 'it is not a member of this cluster'
            : this.#trials.get(idOf(slot))?.problem,
      })),
      ...empty.map((method) => ({ method, problem: problemOf(method) ?? noHolderReason(method) })),
    ]
  }

  async change(update: (header: Header) => Promise<Header>): Promise<void> {
    await this.#changing.run(async () => {
      await this.#store(await update(this.header))
      this.#trials.clear()
    })
    this.reconciler.wake()
  }

  /** Replaces the disk key in the header. The next start copies the data. */
  async rotate(recoveryText: string, wipes?: boolean): Promise<void> {
    const { context } = this
    const rotation = this.#changing.run(async () => {
      // Also after a failure, because holders then need the present shares again.
      this.#trials.clear()
      const { header, diskKey } = await prepareRotation(context, this, recoveryText, wipes, (next) => this.#store(next))
      await writeHeader(context.root, header).catch(async (error) => {
        // The first copy commits. The next start writes the second.
        if ((await readHeader(context.root)).keyId !== header.keyId) throw error
      })
      this.header = header
      this.diskKey = diskKey
    })
    await rotation.finally(() => this.reconciler.wake())
  }

  recoveryKeyChanged(): void {
    this.#recoveryDueMs = 0
    this.reconciler.wake()
  }

  /** Repeats every trial now. */
  async test(): Promise<void> {
    const nextMs = await this.#changing.run(() => {
      for (const trial of this.#trials.values()) trial.dueMs = 0
      this.#recoveryDueMs = 0
      return this.#reconcile()
    })
    this.reconciler.wakeAfter(nextMs)
  }

  async #store({ interimSlots = [], ...rest }: Header): Promise<void> {
    const needed = interimSlots.filter((one) => rest.slots.some((slot) => idOf(slot) === idOf(one)))
    const header = needed.length > 0 ? { ...rest, interimSlots: needed } : rest
    await writeHeader(this.context.root, header)
    this.header = header
    this.changed()
  }

  async #reconcile(): Promise<number> {
    const { context } = this
    if (performance.now() >= this.#recoveryDueMs) await this.#followRecoveryKey()
    const kept = this.header.slots.filter(({ holder }) => !holder || !context.departures.isRemoved(holder))
    const slots = new Map(kept.map((slot) => [idOf(slot), slot]))
    const candidates = this.header.methods.flatMap((method) => candidatesFor(context, method, kept))
    for (const id of this.#trials.keys()) if (!candidates.some((one) => idOf(one) === id)) this.#trials.delete(id)
    // A slot whose trial fails is kept: it may work again at the next boot.
    const passed = (await Promise.all(candidates.map((one) => this.#tryIfDue(one)))).flatMap((slot) => slot ?? [])
    for (const slot of passed) slots.set(idOf(slot), slot)
    const interimSlots = this.header.interimSlots?.filter((one) => !passed.some((slot) => idOf(slot) === idOf(one)))
    const { nodeName: node, clusterName: cluster } = context.assignment
    await this.#store({ ...this.header, node, cluster, slots: [...slots.values()], interimSlots }).catch((error) => {
      this.#trials.clear()
      throw error
    })
    await writeVolumeSlots(this.header)
    return Math.min(this.#recoveryDueMs, ...[...this.#trials.values()].map(({ dueMs }) => dueMs)) - performance.now()
  }

  async #tryIfDue(candidate: Candidate) {
    const { mesh } = this.context
    const { method, holder = '' } = candidate
    const place = method === 'cluster' ? mesh.swarm.externalHost : mesh.finding.neighbours.includes(holder)
    const inputs = JSON.stringify([candidate, place])
    const last = this.#trials.get(idOf(candidate))
    if (last?.inputs === inputs && performance.now() < last.dueMs) return undefined
    try {
      const slot = await enrol(this.context, this.header, this.diskKey, candidate)
      this.#trials.set(idOf(candidate), {
        inputs,
        dueMs: performance.now() + trialEveryMs,
        backoff: new Backoff(retries),
      })
      return slot
    } catch (error) {
      const backoff = last?.inputs === inputs ? last.backoff : new Backoff(retries)
      const dueMs = performance.now() + backoff.nextMs()
      this.#trials.set(idOf(candidate), { inputs, dueMs, backoff, problem: (error as Error).message })
      return undefined
    }
  }

  async #followRecoveryKey(): Promise<void> {
    const { context, header } = this
    const retryMs = performance.now() + 60_000
    this.#recoveryDueMs = retryMs
    const current = await currentRecoveryKey(context)
    if (current === undefined) return
    const { publicKey, keyNumber } = current
    const { self: nodeKey } = context.mesh.links
    // A peer that lags behind must not bring back a replaced key. A node that has joined anew may be in another cluster.
    const isCurrent = keyNumber >= header.recovery.keyNumber || nodeKey !== header.nodeKey
    if (publicKey !== undefined && publicKey !== header.recovery.publicKey && isCurrent) {
      await this.#store({ ...header, nodeKey, recovery: recoverySlot(publicKey, keyNumber, this.diskKey) })
      context.log.info('the new recovery key unlocks this node from now on')
    }
    if (this.#recoveryDueMs === retryMs) this.#recoveryDueMs = performance.now() + trialEveryMs
  }
}
