import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { SetupError } from '../../../../worker/volume/driver/setup-error.ts'
import type { Image } from '../image/image.ts'
import { isDiverged } from '../image/image.ts'
import { setAsideImage, versionIn } from '../image/set-aside.ts'
import { mountRefusal, roleOf } from './decisions.ts'
import type { HolderParts } from './held-state.ts'
import type { HolderReport } from './report.ts'
import { VolumeHolder } from './volume-holder.ts'

/** All volumes of this node: a reconciler for each that has a Volume, and the orphans. */
export class NodeHolders {
  readonly holders = new Map<string, VolumeHolder>()
  readonly #stopping = new Map<string, Promise<void>>()

  constructor(
    private readonly parts: HolderParts,
    private readonly volumeOf: (name: string) => ReplicatedVolume | undefined,
  ) {}

  /** Call it when a Volume was added, changed or deleted. A deleted Volume's image and mounts stay. */
  changed(name: string): void {
    if (this.#stopping.has(name)) return
    const { parts } = this
    const [volume, holder] = [this.volumeOf(name), this.holders.get(name)]
    if (holder && volume?.status) holder.observe(volume)
    else if (holder) {
      this.holders.delete(name)
      const stopped = () => {
        this.#stopping.delete(name)
        this.changed(name)
      }
      this.#stopping.set(name, holder.stop().then(stopped, stopped))
    } else if (volume?.status && (parts.images.get(name) || roleOf(volume.status, parts.nodeName) !== 'orphan')) {
      const created = new VolumeHolder(parts, volume)
      this.holders.set(name, created)
      created.wake()
    }
  }

  mountPath(name: string): string {
    const [holder, state] = [this.holders.get(name), this.volumeOf(name)?.status]
    if (holder) return holder.mountPath()
    const reason = state ? mountRefusal(state, this.parts.nodeName, undefined) : 'its Volume object does not exist'
    throw new SetupError(`volume ${name} cannot be mounted: ${reason}`)
  }

  cachedReports(): HolderReport[] {
    const reports = [...this.holders.values()].flatMap((holder) => holder.reports.cached())
    return [...reports, ...this.#orphans(reports)]
  }

  async reports(only?: string, verifies = false): Promise<HolderReport[]> {
    const isWanted = (name: string) => only === undefined || name === only
    const held = [...this.holders.values()].filter(({ name }) => isWanted(name))
    if (verifies) for (const hooks of held.flatMap((holder) => holder.hooks ?? [])) hooks.verify?.()
    const reports = (await Promise.all(held.map((holder) => holder.reports.fresh()))).flat()
    return [...reports, ...this.#orphans(reports).filter(({ volume }) => isWanted(volume))]
  }

  /** Deletes an orphan, or one diverged version. */
  async purge(name: string, diverged?: string): Promise<void> {
    const { images } = this.parts
    const kept = diverged === undefined ? undefined : setAsideImage(images, name, diverged)
    if (kept) return images.remove(kept.record.volume).then(() => this.holders.get(name)?.wake())
    const [holder, image] = [this.holders.get(name), images.get(name)]
    if (!image && !images.unreadable.has(name)) throw new Error(`it has no image of ${name}`)
    if (diverged !== undefined) {
      const versions = image?.isMounted ? (await image.snapshots()).filter(isDiverged) : []
      if (!versions.some((version) => version.name === diverged))
        throw new Error(`${name} has no diverged version ${diverged}`)
      await image?.deleteSnapshot(diverged)
    } else if (holder) {
      await holder.exclusively(async () => {
        if (image && holder.role !== 'orphan') throw new Error(`its image of ${name} is in use; delete the PVC first`)
        await holder.giveUp('remove')
      })
    } else {
      const version = image && versionIn(image)
      if (version && this.#isShownAsDiverged(image, await this.reports(version.volume)))
        throw new Error(
          `${name} is a diverged version, not an orphan; delete it with skein volumes purge ${version.volume} --diverged ${version.snapshot}`,
        )
      await this.release(name)
      await images.remove(name)
    }
    holder?.wake()
  }

  /** See `HolderContext.releaseOrphan`. */
  async release(name: string): Promise<void> {
    const { images, users, plugins } = this.parts
    if (users.isUsed(name)) throw new Error(`a pod still uses ${name}; delete the pod first`)
    const image = images.get(name)
    for (const plugin of plugins) if (image) await plugin.releaseOrphan?.(image)
  }

  async stop(): Promise<void> {
    await Promise.allSettled([...this.#stopping.values(), ...[...this.holders.values()].map((holder) => holder.stop())])
  }

  /** Commands and warnings show the diverged versions only of a current holder, and not of a volume in the trash. */
  #isShownAsDiverged(image: Image, reports: readonly HolderReport[]): boolean {
    const version = versionIn(image)
    if (!version || this.volumeOf(version.volume)?.status?.trashedAt) return false
    const report = reports.find(({ volume, role }) => volume === version.volume && role !== 'orphan')
    return report?.diverged?.some(({ snapshot }) => snapshot === version.snapshot) ?? false
  }

  /** The images that the holders' `reports` do not cover. */
  #orphans(reports: readonly HolderReport[]): HolderReport[] {
    const { images, nodeName: node } = this.parts
    // A copy that waits for its new mirror is the only other version if the primary dies meanwhile.
    const isKept = ({ record }: Image): boolean =>
      this.holders.get(record.keptFor ?? '')?.hooks?.some(({ layer }) => layer?.isConnected) === true
    const readable = images.list().filter((image) => !isKept(image) && !this.#isShownAsDiverged(image, reports))
    return [
      ...readable.map(({ record: { volume, claim, epoch, primaryEpoch, sizeBytes } }) => ({
        volume,
        pvc: `${claim.namespace}/${claim.name}`,
        ...(primaryEpoch !== undefined && { wasPrimary: true }),
        epoch,
        capacityBytes: sizeBytes,
      })),
      ...[...images.unreadable].map(([volume, error]) => ({ volume, epoch: 0, capacityBytes: 0, error })),
    ].flatMap((found) => (this.holders.has(found.volume) ? [] : { ...found, node, role: 'orphan' as const }))
  }
}
