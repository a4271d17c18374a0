/** A `copied` volume with backups and wrong clocks, whose disks go back in time, fail or get damaged, and whose cluster is restored. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { namedNodes } from '../../decision/inventory.ts'
import type { NodeFacts } from '../../decision/node-facts.ts'
import { CheckedModel, newestIn } from './checked.ts'
import type { Image } from './copied.ts'
import { contains, type Server, type Task, Violation, type Writes } from './world.ts'

const disasters = [
  'backup',
  'snapshot',
  'snapshot',
  'rollback',
  'rollback',
  'unnoticed rollback',
  'disk loss',
  'damage',
  'wrong clock',
  'cluster restore',
  'removal',
  'removal',
  'forced removal',
] as const

export class DisasterModel extends CheckedModel {
  #backup: Writes = 0n
  #savedState: VolumeState | undefined
  /** The node that a person is trying to remove. */
  #leaving: Server | undefined
  readonly #savedDisks = new Map<Server, Image | undefined>()

  override loops(server: Server): (() => Task)[] {
    return [...super.loops(server), () => this.#restore(server), () => this.#administer(server)]
  }

  disaster(server: Server, powerOff: (server: Server) => void): void {
    const { world, images } = this
    const [kind, image] = [world.random.pick(disasters), images.get(server)]
    const replaceDisk = (saved: Image | undefined) => {
      powerOff(server)
      this.#setDisk(server, saved)
    }
    if (kind === 'backup') this.#backup = newestIn(images.get(world.server(world.stored.primary))) || this.#backup
    if (kind === 'snapshot') {
      this.#savedState = world.stored
      for (const one of world.servers) this.#savedDisks.set(one, structuredClone(images.get(one)))
    }
    if (kind === 'rollback' || kind === 'unnoticed rollback') replaceDisk(this.#savedDisks.get(server))
    if (kind === 'disk loss') replaceDisk(undefined)
    if (kind === 'rollback' || kind === 'disk loss') this.reset.add(server)
    if (kind === 'unnoticed rollback') server.revision = server.firstRevision = world.revisions.length - 1
    if (kind === 'damage' && image) Object.assign(image, { isCorrupt: true, isVerified: false })
    if (kind === 'wrong clock') server.clockMs = world.random.pick([-1e9, 1e9, -world.nowMs])
    if (kind === 'removal') this.#leaving = server
    if (kind === 'forced removal') {
      powerOff(server)
      this.givenUp.add(server.name)
      this.reset.add(server)
    }
    if (kind === 'cluster restore' && !this.#restoreCluster(powerOff)) return
    // The pod may then start on old data, but the newer data must stay.
    if (kind === 'unnoticed rollback' || kind === 'forced removal') this.waived |= world.acknowledged
    // A later rollback can bring destroyed writes back, after the volume has rightly continued without them.
    this.waived |= this.surviving & ~this.readable()
    this.surviving &= this.readable()
    world.note(server.name, kind)
  }

  /** Damage ends with the faults, because only a person can repair a primary. */
  heal(): void {
    this.#leaving = undefined
    for (const image of this.images.values()) image.isCorrupt = image.isDamaged = false
  }

  override unsettled(): string | undefined {
    const named = namedNodes(this.world.stored)
    const isForgotten = ([{ name }, image]: [Server, Image]) =>
      image.uncheckedEpoch !== undefined && !named.includes(name)
    return [...this.images].some(isForgotten) ? 'a forgotten holder was not compared' : this.unreplicated()
  }

  #setDisk(server: Server, saved: Image | undefined): void {
    if (saved) this.images.set(server, { ...structuredClone(saved), confirmed: {} })
    else this.images.delete(server)
  }

  /** Once in a run: see DESIGN.md. The former members return one by one. */
  #restoreCluster(powerOff: (server: Server) => void): boolean {
    const { world } = this
    if (!this.#savedState || this.possibleHolders.length > 0) return false
    this.possibleHolders = world.servers.map(({ name }) => name)
    this.aggravateRestore()
    world.restore(this.#savedState)
    for (const server of world.servers) {
      powerOff(server)
      this.reset.add(server)
    }
    return true
  }

  /** The disaster may also have hit the disks, and the last primary may return late or be given up. */
  protected aggravateRestore(): void {
    const { world } = this
    const last = world.server(world.stored.primary)
    const disks = world.random.pick(['kept', 'kept', 'old', 'lost'])
    if (world.random.chance(0.6)) last.offUntilMs = world.nowMs + 150_000
    if (world.random.chance(0.2)) {
      this.givenUp.add(last.name)
      this.waived |= world.acknowledged
    }
    if (disks === 'kept') return
    for (const server of world.servers)
      if (server !== last) this.#setDisk(server, disks === 'old' ? this.#savedDisks.get(server) : undefined)
  }

  /** As source/fill/refill.ts. A person restores the backup if nothing else is left. */
  *#restore(server: Server): Task {
    const { world } = this
    const { decide, stored } = world
    if (stored.primary !== server.name || !server.hasQuorum || !this.lacksData(server)) return
    const evidence = this.evidence(
      server,
      stored,
      world.servers.map(({ name }) => name),
    )
    const inventory = decide.inventoryOf({ ...evidence, backup: {} })
    const isForced = world.isHealed && !inventory.some(({ kind }) => kind === 'copy')
    if (!isForced && !('use' in decide.choose(inventory, decide.restoreNeed({ isRequested: false })))) return
    const backup = this.#backup
    if (isForced) this.waived |= world.acknowledged
    this.assertNewest(server, stored, backup)
    const epoch = Math.max(stored.epoch, ...evidence.reports.map((report) => report.epoch))
    const next = { ...decide.refilledState(server.name, epoch), populated: true }
    this.#noteDecision(next)
    if ((yield* world.update(server, (state) => (state === stored ? next : undefined))) !== 'stored') return
    if (!this.lacksData(server)) return
    const diverged = this.images.get(server)?.diverged ?? 0n
    this.images.set(server, { ...this.newImage(next.epoch), primaryEpoch: next.epoch, data: backup, diverged })
    world.note(server.name, 'backup restored')
  }

  /** A person who works on this node follows the advice of the warnings. */
  *#administer(server: Server): Task {
    const { world } = this
    const { random, decide, stored, spec } = world
    if (!server.hasQuorum || !random.chance(0.05)) return
    if (this.#leaving && this.#leaving !== server) this.#remove(server, this.#leaving)
    const primary = world.server(stored.primary)
    if (!world.canCall(server, primary) || !(this.waiting.has(primary) || this.lacksData(primary))) return
    const { reports } = this.evidence(server, stored, namedNodes(stored))
    const nodes = new Map(world.servers.map(({ name }) => [name, { name } as NodeFacts]))
    const result = decide.promoteSet([{ spec, status: stored, reports }], nodes)
    const promoted = 'to' in result && random.chance(0.7) ? result.promoted[0]!.state : undefined
    if (promoted)
      this.#assertBest(
        promoted.primary,
        reports.flatMap(({ node, newest }) => (newest && node !== stored.primary ? node : [])),
      )
    const next = promoted ?? (this.lacksData(primary) ? undefined : decide.confirmPrimary(stored))
    if (!next) return
    this.#noteDecision(next, !promoted || reports.some(({ node, isUnchecked }) => node === next.primary && isUnchecked))
    world.note(server.name, promoted ? 'copy promoted' : 'primary confirmed')
    yield* world.update(server, (state) => (state === stored ? next : undefined))
  }

  /** A decision is not final if the cluster has forgotten another one, which skipped epochs too: see DESIGN.md. */
  #noteDecision(next: VolumeState, givesUpUnheard = true): void {
    const { lossyStates, revisions, stored } = this.world
    lossyStates.add(next)
    if (givesUpUnheard && revisions.every(({ epoch }) => epoch < stored.epoch + 500)) this.finalStates.add(next)
  }

  #assertBest(chosen: string, others: string[]): void {
    const [own, ...rest] = [chosen, ...others].map((name) => this.images.get(this.world.server(name))!)
    const [version] = own!.versions.slice(-1)
    const isNewer = (image: Image) => {
      const { writes, lineage } = image.versions.at(-1)!
      const descends = (lineage[version!.writer] ?? 0) >= version!.sequence
      return descends && !image.isDamaged && !contains(version!.writes, writes)
    }
    if (!this.world.stored.handover?.flushed && rest.some(isNewer))
      throw new Violation('lost write', `${chosen} was promoted although a newer copy responds`)
  }

  /** As control/node-removal.ts, for a node that responds. A new server then takes its name. */
  #remove(server: Server, leaving: Server): void {
    const { world } = this
    const { decide, stored } = world
    if (!world.canCall(server, leaving) || !namedNodes(stored).includes(leaving.name)) return
    const inventory = decide.inventoryOf(this.evidence(leaving, stored, namedNodes(stored), true))
    if (!('use' in decide.choose(inventory, decide.departureNeed(leaving.name)))) return
    if (this.images.delete(leaving)) world.note(leaving.name, 'node removed')
    leaving.hasAgent = leaving.isOn = leaving.hasPod = false
    this.reset.add(leaving)
    this.#leaving = undefined
  }
}

/** A restore spares the disks and servers. Some safeguards matter only when the former holders return soon. */
export class MildDisasterModel extends DisasterModel {
  protected override aggravateRestore(): void {}
}
