import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { namedNodes } from '../../decision/inventory.ts'
import { noVersion } from '../../decision/lineage.ts'
import { roleOf } from '../../holder/decisions.ts'
import type { HolderReport } from '../../holder/report.ts'
import { CopiedModel, type Image, union } from './copied.ts'
import { contains, type Server, type Task, Violation, type Writes } from './world.ts'

export const newestIn = (image: Image | undefined): Writes =>
  image && !image.isCorrupt ? (image.data ?? image.versions.at(-1)?.writes ?? 0n) : 0n

/** The holder's steps against old and damaged data, and the rules that they must keep. */
export abstract class CheckedModel extends CopiedModel {
  /** The acknowledged writes that no fault has destroyed. */
  protected surviving: Writes = 0n
  /** The writes without which a pod may start, because a person or a failover has accepted that. */
  protected waived: Writes = 0n
  protected readonly givenUp = new Set<string>()
  protected readonly waiting = new Set<Server>()
  /** The servers that start without their log. */
  protected readonly reset = new Set<Server>()
  /** All servers, once the cluster has been restored. */
  protected possibleHolders: string[] = []
  /** The decisions of a person that no holder may overturn with a forgotten epoch. */
  protected readonly finalStates = new Set<VolumeState>()
  #seenRevisions = 0

  override loops(server: Server): (() => Task)[] {
    const image = this.images.get(server)
    this.givenUp.delete(server.name)
    this.waiting.delete(server)
    if (image) image.isLeaving = image.isVerified = image.isVerifying = false
    if (this.reset.delete(server)) {
      server.revision = server.firstRevision = this.world.revisions.length - 1
      if (image) image.uncheckedEpoch = this.stateOf(server).epoch
    }
    return [...super.loops(server), () => this.#maintain(server)]
  }

  override check(): void {
    this.#noteWaivers()
    if (!contains(this.readable(), this.surviving))
      throw new Violation('dropped version', 'the last readable holder of a write was given up')
    const { stored, decide } = this.world
    for (const [{ name }, image] of this.finalStates.has(stored) ? this.images : [])
      if (decide.withDiskEpoch(stored, name, image))
        throw new Violation('overturned', `${name} would take the volume back after a person gave its data up`)
  }

  override report(server: Server): HolderReport | undefined {
    const [report, image] = [super.report(server), this.images.get(server)]
    if (!report || !image) return undefined
    const isPrimary = report.role === 'primary'
    const newest = report.role !== 'copy' || image.data !== undefined ? undefined : image.versions.at(-1)
    const { nowMs, stored } = this.world
    // A copy that has just returned, or has gone back in time, remembers that it was current.
    const isInformed = nowMs - server.readySinceMs >= 60_000 && image.uncheckedEpoch === undefined
    const lagMs = isInformed ? nowMs - (this.behindSinceMs(server, stored) ?? nowMs) : 0
    return {
      ...report,
      lagSeconds: image.comparedEpoch === stored.epoch ? lagMs / 1000 : undefined,
      capacityBytes: 1,
      usedBytes: 0,
      newest: newest && { ...newest, isDiverged: newest.name === image.lastDiverged },
      head: isPrimary && image.primaryEpoch === this.stateOf(server).epoch ? (image.head ?? noVersion) : undefined,
      diverged: image.diverged === 0n ? [] : [{ snapshot: 'diverged', keptAtMs: 0 }],
      missing: isPrimary && this.lacksData(server),
      isWaiting: isPrimary && this.waiting.has(server),
      isUnchecked: image.uncheckedEpoch !== undefined,
      isVerifying: image.isVerifying,
      isDamaged: image.isDamaged,
      error: image.isDamaged || (isPrimary && this.waiting.has(server)) ? 'error' : undefined,
    }
  }

  behindSinceMs(copy: Server, { primary }: VolumeState): number | undefined {
    const [data = 0n, image] = [this.images.get(this.world.server(primary))?.data, this.images.get(copy)]
    return this.world.oldestMsOf(data & ~(image?.versions.at(-1)?.writes ?? 0n))
  }

  protected readable(): Writes {
    const intact = [...this.images.values()].filter(({ isCorrupt, isLeaving }) => !isCorrupt && !isLeaving)
    return union(intact.map((image) => newestIn(image) | image.diverged))
  }

  protected lacksData(server: Server): boolean {
    const image = this.images.get(server)
    return image?.data === undefined && !image?.versions.length
  }

  /** What `asker` learns from these nodes. */
  protected evidence(asker: Server, state: VolumeState, nodes: readonly string[], verifies = false) {
    const { world } = this
    const heard = nodes.map((name) => world.server(name)).filter((other) => world.canCall(asker, other))
    for (const image of heard.flatMap((other) => (verifies && other !== asker && this.images.get(other)) || []))
      image.isVerifying = !image.isVerified && !image.isDamaged
    const isAwaited = (node: string) =>
      nodes.includes(node) && !heard.includes(world.server(node)) && !this.givenUp.has(node)
    const reports = heard.flatMap((other) => this.report(other) ?? [])
    return { volume: 'pv', state, reports, possibleHolders: this.possibleHolders, isAwaited }
  }

  protected override acknowledge(server: Server, image: Image, write: Writes): void {
    const { stored, lossyStates, revisions } = this.world
    if (!image.isCorrupt) this.surviving |= write
    // A former primary writes on until it learns of the failover that has given it up.
    const failover = revisions.findLast((state) => lossyStates.has(state))
    if (failover && (server.name !== stored.primary || image.primaryEpoch! < failover.epoch)) this.waived |= write
  }

  /** As holder/start-check.ts. */
  protected override *mount(server: Server, image: Image): Task<boolean> {
    const { world } = this
    const state = this.stateOf(server)
    if (this.images.get(server) !== image) return false
    if (this.served.has(server) || server.hasPod) return yield* super.mount(server, image)
    const isPromoted = state.promotion && image.primaryEpoch !== state.epoch && image.uncheckedEpoch === undefined
    const asked = new Set([...namedNodes(state), ...(image.uncheckedEpoch === undefined ? [] : this.possibleHolders)])
    const others = isPromoted ? [] : [...asked].filter((name) => name !== server.name)
    const evidence = this.evidence(server, state, others)
    if (evidence.reports.some(({ epoch }) => epoch > state.epoch)) return false
    const version = (image.data === undefined ? image.versions.at(-1) : image.head) ?? noVersion
    if (!('use' in world.decide.chooseAtStart(evidence, image, version))) {
      if (!this.waiting.has(server)) world.note(server.name, 'waiting')
      this.waiting.add(server)
      return false
    }
    this.waiting.delete(server)
    image.uncheckedEpoch = undefined
    if (!this.lacksData(server)) this.assertNewest(server, state, image.data ?? image.versions.at(-1)!.writes)
    return yield* super.mount(server, image)
  }

  /** A node with a stale Volume may start although it has been replaced. Its writes then diverge. */
  protected assertNewest(server: Server, state: VolumeState, data: Writes): void {
    const { world } = this
    this.#noteWaivers()
    if (state.epoch !== world.stored.epoch || state.primary !== world.stored.primary) return
    for (const { name } of world.servers) {
      if (!contains(data | this.waived, newestIn(this.images.get(world.server(name)))))
        throw new Violation('lost write', `${server.name} starts on older data than ${name} has`)
    }
  }

  protected override mayLeave(server: Server, image: Image, state: VolumeState): boolean {
    const { reports } = this.evidence(server, state, namedNodes(state), true)
    image.isLeaving = this.world.decide.hasSuccessor(server.name, state, reports)
    return image.isLeaving
  }

  protected override *hold(server: Server): Task {
    yield* super.hold(server)
    const image = this.images.get(server)
    if (image) image.isLeaving = false
  }

  #noteWaivers(): void {
    const { revisions, lossyStates, acknowledged } = this.world
    if (revisions.slice(this.#seenRevisions).some((state) => lossyStates.has(state))) this.waived |= acknowledged
    this.#seenRevisions = revisions.length
  }

  /** Scrubs, checks a follower, and corrects a restored Volume. */
  *#maintain(server: Server): Task {
    const { world } = this
    const [image, state] = [this.images.get(server), this.stateOf(server)]
    if (!image) return
    if (image.isVerifying) {
      if (image.isCorrupt) world.note(server.name, 'damage found')
      Object.assign(image, { isVerifying: false, isVerified: !image.isCorrupt, isDamaged: image.isCorrupt })
    }
    if (image.uncheckedEpoch !== undefined && !['primary', 'orphan'].includes(roleOf(state, server.name))) {
      const { reports } = this.evidence(server, state, [state.primary])
      if (world.decide.isPrimaryChecked(state, reports)) image.uncheckedEpoch = undefined
    }
    if (this.isServing(server) && world.decide.isSealed(state, image) && !state.handover) {
      // The cluster has forgotten a handover.
      const { reports, isAwaited } = this.evidence(server, state, state.copies)
      if (!state.copies.some(isAwaited) && reports.every(({ epoch }) => epoch <= state.epoch))
        yield* world.update(server, (stored) =>
          stored.epoch === state.epoch && !stored.handover ? { ...stored, epoch: state.epoch + 1 } : undefined,
        )
    }
    if (state !== world.viewOf(server))
      yield* world.update(server, (stored) => world.decide.withDiskEpoch(stored, server.name, image))
    const named = (stored: VolumeState) => world.decide.withForgottenHolder(stored, server.name, image)
    if (named(state)) yield* world.update(server, named)
  }
}
