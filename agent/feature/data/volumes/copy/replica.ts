import { siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { unlessAborted } from '../../../../../mesh/concurrency/unless-aborted.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { descendsFrom, type Lineage, type Version } from '../decision/lineage.ts'
import type { HolderReport } from '../holder/report.ts'
import { candidateVersions, promotableVersion, type SetMember } from './decisions.ts'
import { keepDiverged } from './divergence.ts'
import { type CopyKnowledge, CurrentTimes, type Freshness, lossBoundSeconds, overdueMs } from './lag.ts'
import type { Ledger } from './ledger.ts'
import { announceCall, type Inventory, type Offer } from './peer-rpc.ts'
import { Receiver } from './receiver.ts'
import type { VolumeContext } from './volume-context.ts'

/** A volume on a node that is not its primary: it answers offers, and knows from which version it would be promoted. */
export class Replica {
  readonly receiver: Receiver
  readonly #context: VolumeContext
  readonly #all: ReadonlyMap<string, Replica>
  readonly #announcer: Reconciler
  readonly #stopped = new AbortController()
  /** The situation of which the primary has been informed. */
  #announced: string | undefined
  /** Undefined unless the primary reports every check. */
  #times: CurrentTimes | undefined

  /** @param all by volume */
  constructor(context: VolumeContext, all: ReadonlyMap<string, Replica>) {
    this.#context = context
    this.#all = all
    this.receiver = new Receiver(context)
    this.#announcer = new Reconciler({
      reconcile: () => this.#announce(),
      failed: ({ message }) => context.held.log.debug('the primary was not reached', { error: message }),
      retry: { firstMs: 500, maxMs: 300_000 },
    })
  }

  wake(): void {
    this.#announcer.wake()
  }

  async stop(): Promise<void> {
    this.#stopped.abort()
    await Promise.all([this.#announcer.stop(), this.receiver.abort()])
  }

  hearIdle(from: string, freshness: Freshness): void {
    this.receiver.assertAccepted(from, freshness.epoch)
    this.#hear(freshness)
  }

  async answer(from: string, { lineage, freshness, keep, reportsIdle }: Offer): Promise<Inventory> {
    const { held, store } = this.#context
    const { epoch } = freshness
    this.receiver.assertAccepted(from, epoch)
    if (reportsIdle) this.#hear(freshness)
    else this.#times = undefined
    await this.receiver.offered()
    if (held.image.record.epoch < epoch) await held.image.note({ epoch })
    const candidates = await store.edit(async (ledger) => {
      this.receiver.assertAccepted(from, epoch)
      await this.#compare(ledger, lineage, epoch)
      const candidates = candidateVersions(ledger.versions, this.#settle(ledger))
      // After a failure, which may be for lack of room, the bases of other copies go.
      const bases = this.receiver.failures === 0 ? keep : []
      ledger.versions = ledger.versions.filter(
        (version) => candidates.includes(version) || bases.includes(version.name),
      )
      const common = candidates.filter((version) => descendsFrom(lineage, version))
      ledger.freshness = freshness
      return common
    })
    await this.#settleSet()
    const spooled = await this.receiver.spool.part()
    if (this.receiver.needsSecondImage) return { snapshots: [], candidates: [], spooled }
    return {
      snapshots: await held.image.snapshotNames(),
      candidates,
      spooled,
    }
  }

  /** Returns the snapshot from which `data` is to be created. */
  async promote(): Promise<string | undefined> {
    const { held, store } = this.#context
    await this.receiver.abort()
    // What a power cut has left there would hold on to overwritten data.
    await held.image.clearIncoming()
    await this.receiver.spool.clear()
    await store.load()
    await this.#settleSet()
    return store.edit(async (ledger) => {
      const version = this.#settle(ledger)
      if (!version) return undefined
      await keepDiverged(this.#context, ledger, version.lineage)
      ledger.head = version
      ledger.primary = ledger.freshness = ledger.comparedEpoch = ledger.lastDiverged = undefined
      return version.name
    })
  }

  /** Whether every write that only this node has is in a diverged version. */
  get isCompared(): boolean {
    const { held, store } = this.#context
    return store.cached.comparedEpoch === held.volume.status.epoch
  }

  report(): Partial<HolderReport> {
    const { held, holder, store } = this.#context
    const { spec, status } = held.volume
    const { freshness, lastDiverged, isDamaged } = store.cached
    const version = this.#promotable(store.cached)
    if (!version) return {}
    const knowledge: CopyKnowledge = {
      version: version.name === lastDiverged || isDamaged ? undefined : version,
      freshness,
      epoch: status.epoch,
      everySeconds: spec.policy.everySeconds,
      behindSince: status.behindSince?.[holder.nodeName],
      nowMs: Date.now(),
    }
    const { set, ...newest } = version
    const lagSeconds = lossBoundSeconds(knowledge)
    const measuredMs = siteOwnerOf(held.volume) && this.#times?.agoMs(version.name, status.epoch, performance.now())
    const agesMs = [measuredMs, overdueMs(knowledge)].filter((ms) => ms !== undefined)
    return {
      newest: { ...newest, ...(version.name === lastDiverged && { isDiverged: true }) },
      lagSeconds,
      ...(lagSeconds !== undefined && agesMs.length > 0 && { currentAgoMs: Math.max(...agesMs) }),
      set,
    }
  }

  #hear(freshness: Freshness): void {
    this.#times ??= new CurrentTimes()
    this.#times.hear(freshness, performance.now())
  }

  #setMembers({ versions }: Ledger): Replica[] {
    const names = new Set(versions.flatMap(({ set }) => set ?? []))
    const members = [...names].flatMap((name) => this.#all.get(name) ?? [])
    return members.filter((member) => member !== this && ['copy', 'primary'].includes(member.#context.held.role))
  }

  #promotable(ledger: Ledger): Version | undefined {
    const members = this.#setMembers(ledger).map((member): [string, SetMember] => {
      const { held, store } = member.#context
      return [held.name, { versions: store.cached.versions, isPrimary: held.role === 'primary' }]
    })
    return promotableVersion(this.#context.held.name, ledger.versions, ledger.settled, new Map(members))
  }

  #settle(ledger: Ledger): Version | undefined {
    const version = this.#promotable(ledger)
    ledger.settled = version?.name
    return version
  }

  /** This volume may have completed a set. The others store that now, since this volume may drop the version before they look. */
  async #settleSet(): Promise<void> {
    const members = this.#setMembers(this.#context.store.cached).filter((member) => {
      const { image } = member.#context.held
      return image.isMounted && !image.record.isLayered
    })
    for (const member of members) await member.#context.store.load()
    for (const member of members) await member.#context.store.edit((ledger) => member.#settle(ledger))
  }

  async #compare(ledger: Ledger, lineage: Lineage, epoch: number): Promise<void> {
    await keepDiverged(this.#context, ledger, lineage)
    if (ledger.comparedEpoch !== epoch) this.#context.held.wake()
    ledger.comparedEpoch = epoch
  }

  /** The primary of an idle volume does not call. It would not learn that this node has lost its copy, or is back. */
  async #announce(): Promise<void> {
    const { held, store, network } = this.#context
    const { epoch, primary } = held.volume.status
    const isReplica = () => ['copy', 'retiring'].includes(held.role) && held.image.isOpen && !held.image.hasData()
    const situation = [epoch, held.role, store.cached.isDamaged].join()
    if (!isReplica() || situation === this.#announced) return
    // A copy that is in order tries once, which only shortens the primary's back-off.
    if (this.isCompared && !store.cached.isDamaged) this.#announced = situation
    const asked = announceCall.ask(network.tunnels, network.keyOf(primary), { volume: held.name, epoch })
    const lineage = await unlessAborted(asked, this.#stopped.signal)
    if (!this.isCompared) await this.receiver.abort()
    await store.edit(async (ledger) => {
      // After an offer, newer versions may have arrived than this lineage knows.
      if (isReplica() && held.volume.status.epoch === epoch && !this.isCompared)
        await this.#compare(ledger, lineage, epoch)
    })
    this.#announced = situation
    held.wake()
  }
}
