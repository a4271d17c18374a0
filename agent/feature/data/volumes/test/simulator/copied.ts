/** A `copied` volume: snapshots are sets of writes, and offers and streams arrive late or never. */
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import { descendsFrom, type Lineage, type Version } from '../../decision/lineage.ts'
import { type DiskState, roleOf } from '../../holder/decisions.ts'
import type { HolderReport } from '../../holder/report.ts'
import { HolderModel } from './holder.ts'
import { contains, type Model, type Server, type Task, Violation, type World, type Writes } from './world.ts'

type Snapshot = Version & { writes: Writes }

export interface Image extends DiskState {
  data?: Writes
  head?: Snapshot
  versions: Snapshot[]
  /** The writes in all diverged versions. */
  diverged: Writes
  lastDiverged?: string
  comparedEpoch?: number
  /** A block is damaged. Only a scrub notices that, and sets `isDamaged`. */
  isCorrupt?: boolean
  isDamaged?: boolean
  isVerifying?: boolean
  isVerified?: boolean
  /** Its node has decided to delete it. */
  isLeaving?: boolean
  /** On the primary, by node: the seal under which that copy has confirmed the last version. */
  confirmed: Record<string, string | undefined>
}

export const union = (all: Writes[]): Writes => all.reduce((sum, writes) => sum | writes, 0n)

export class CopiedModel extends HolderModel<Image> implements Model {
  readonly #writesByEpoch: Writes[] = []
  readonly #runs = new Map<Server, string>()
  #starts = 0

  constructor(world: World) {
    super(world)
    this.images.set(world.servers[0]!, { ...this.newImage(1), primaryEpoch: 1, data: 0n })
  }

  loops(server: Server): (() => Task)[] {
    this.served.delete(server)
    this.#runs.set(server, String(++this.#starts))
    const others = this.world.servers.filter((other) => other !== server)
    return [
      () => this.hold(server),
      () => this.#announce(server),
      ...others.map((other) => () => this.#send(server, other)),
    ]
  }

  tick(server: Server): void {
    const { world } = this
    this.runPod(server)
    if (!server.hasPod || world.isHealed || !world.random.chance(0.3)) return
    const image = this.images.get(server)!
    const write = world.newWrite()
    image.data! |= write
    world.acknowledged |= write
    this.acknowledge(server, image, write)
  }

  protected acknowledge(_server: Server, image: Image, write: Writes): void {
    this.#writesByEpoch[image.primaryEpoch!] = (this.#writesByEpoch[image.primaryEpoch!] ?? 0n) | write
  }

  /** The model's disks hold only what was flushed. */
  powerOff(): void {}

  check(): void {
    const { world } = this
    const onDisks = [...this.images.values()].flatMap(({ data = 0n, diverged, versions }) => [
      data,
      diverged,
      versions.at(-1)?.writes ?? 0n,
    ])
    if (!contains(union(onDisks), world.acknowledged)) throw new Violation('dropped version', 'a write is on no disk')
    const { primary, epoch } = world.stored
    const image = this.images.get(world.server(primary))
    if (image?.primaryEpoch !== epoch) return
    const since = world.revisions.findLast((state) => world.lossyStates.has(state))?.epoch ?? 0
    if (!contains(image.data ?? 0n, union(this.#writesByEpoch.slice(since))))
      throw new Violation('lost write', `${primary} lacks a write although no loss was announced`)
  }

  unsettled(): string | undefined {
    const kept = union([...this.images].map(([{ hasPod }, { data = 0n, diverged }]) => (hasPod ? data : 0n) | diverged))
    const isKept = contains(kept, this.world.acknowledged)
    return this.unreplicated() ?? (isKept ? undefined : 'a write is neither in the volume nor in a diverged version')
  }

  protected unreplicated(): string | undefined {
    const { world } = this
    const { primary, copies } = world.stored
    if (world.servers.some(({ name, hasPod }) => hasPod !== (name === primary)))
      return 'the pod is not on the primary alone'
    const data = this.images.get(world.server(primary))!.data!
    if (copies.length < Math.min(world.spec.policy.copies, 1)) return 'there is no copy'
    if (copies.some((name) => this.images.get(world.server(name))?.versions.at(-1)?.writes !== data))
      return 'a copy is behind'
    return undefined
  }

  protected newImage(epoch: number): Image {
    return { epoch, versions: [], diverged: 0n, confirmed: {} }
  }

  protected *mount(_server: Server, image: Image): Task<boolean> {
    if (image.data !== undefined) return true
    yield
    image.head = image.versions.at(-1)
    image.data = image.head?.writes
    image.comparedEpoch = undefined
    return image.data !== undefined
  }

  protected follow(server: Server, image: Image): void {
    if (image.data === undefined || roleOf(this.stateOf(server), server.name) === 'orphan') return
    this.#snapshot(server, image)
    image.data = image.primaryEpoch = image.sealedAt = image.comparedEpoch = undefined
  }

  protected isFlushed(_server: Server, image: Image, to = ''): boolean {
    return image.confirmed[to] === image.sealedAt
  }

  protected mayRetire({ data, diverged, comparedEpoch }: Image, { epoch }: VolumeState): boolean {
    return data === undefined && diverged === 0n && comparedEpoch === epoch
  }

  protected details({ versions }: Image): Partial<HolderReport> {
    return { newest: versions.at(-1) }
  }

  #snapshot(server: Server, image: Image): Snapshot {
    const { decide, nowMs } = this.world
    if (image.head && image.head.writes === image.data) return image.head
    image.head = {
      ...decide.nextVersion(image.head, {
        node: server.name,
        run: this.#runs.get(server)!,
        epoch: image.primaryEpoch!,
        takenAtMs: nowMs + server.clockMs,
      }),
      writes: image.data!,
    }
    image.versions = [...image.versions.slice(-2), image.head]
    return image.head
  }

  #compare(server: Server, image: Image, lineage: Lineage, epoch: number): void {
    const { remaining, diverged } = this.world.decide.compareVersions(image.versions, lineage)
    image.versions = remaining as Snapshot[]
    image.comparedEpoch = epoch
    if (!diverged) return
    image.diverged |= (diverged as Snapshot).writes
    image.lastDiverged = diverged.name
    this.world.note(server.name, 'divergence', diverged.name)
  }

  *#send(from: Server, to: Server): Task {
    const { world } = this
    const { epoch, copies } = this.stateOf(from)
    if (!copies.includes(to.name) || !this.isServing(from)) return
    const image = this.images.get(from)!
    const [head, seal] = [this.#snapshot(from, image), image.sealedAt]
    const accepting = (): Image | undefined => {
      const copy = this.images.get(to)
      if (!copy || !world.canCall(from, to)) return undefined
      const view = { node: to.name, state: this.stateOf(to), diskEpoch: copy.epoch, hasData: copy.data !== undefined }
      if (world.decide.streamRefusal(view, { node: from.name, epoch })) return undefined
      if (epoch < copy.epoch) throw new Violation('old stream', `${to.name} took data of epoch ${epoch}`)
      return copy
    }
    yield
    const copy = accepting()
    if (!copy) return
    copy.epoch = epoch
    this.#compare(to, copy, head.lineage, epoch)
    yield
    // A damaged block fails the stream, unless the copy has the version already.
    if (accepting() !== copy || (image.isCorrupt && (copy.isDamaged || copy.versions.at(-1)?.name !== head.name)))
      return
    if (copy.isDamaged) Object.assign(copy, { isCorrupt: false, isDamaged: false, diverged: 0n })
    const bases = copy.versions.filter((version) => version.name !== head.name && descendsFrom(head.lineage, version))
    copy.versions = [...bases.slice(-1), head]
    yield
    if (world.canCall(from, to)) image.confirmed[to.name] = seal
  }

  /** A retiring node gets no offers, so it asks for the primary's lineage. */
  *#announce(server: Server): Task {
    const { epoch, primary: name } = this.stateOf(server)
    const [primary, image] = [this.world.server(name), this.images.get(server)]
    const isDue = () =>
      image?.data === undefined && image?.comparedEpoch !== epoch && this.stateOf(server).epoch === epoch
    if (!image || !isDue() || !this.world.canCall(server, primary) || this.served.get(primary) !== epoch) return
    const lineage = this.images.get(primary)?.head?.lineage ?? {}
    yield
    if (isDue()) this.#compare(server, image, lineage, epoch)
  }
}
