import { statSync } from 'node:fs'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import type { Warning } from '../../framework/warning.ts'
import { type StarvedResource, signals, type Threshold, thresholdQuantity } from '../model/eviction-thresholds.ts'
import { bytesOf, diskUsage, inodesOf } from '../volume/filesystem/disk-usage.ts'
import type { ClaimedFolder } from '../volume/local-path/folder-report.ts'
import type { Observations } from './pressure.ts'
import { volumeFillsDisk } from './warnings.ts'

/** ext4's default, which converts a PVC's size into its share of inodes. */
const bytesPerInode = 16_384
/** A measurement reads every inode of the volumes. */
const measurementPauseMs = 60_000
/** A slow measurement must not delay the reaction to low memory. */
const patienceMs = 3000
/** With less than this part of a threshold free, the node has disk pressure whatever the cause. */
const minFreeShare = 1 / 5

interface Oversized extends ClaimedFolder {
  used: number
  /** Beyond the PVC's size. */
  excess: number
}

interface Measurement {
  resource: StarvedResource
  atMs: number
  done: Promise<Oversized[]>
}

function writesTo({ metadata, spec }: Pod, { namespace, claim }: ClaimedFolder): boolean {
  if (metadata!.namespace !== namespace) return false
  return (spec!.volumes ?? []).some(({ name, ephemeral, persistentVolumeClaim: source }) =>
    ephemeral ? `${metadata!.name}-${name}` === claim : source?.claimName === claim && !source.readOnly,
  )
}

/**
 * Nothing enforces the size of a local-path volume while the disk has room. In a shortage, the volumes that have outgrown
 * their PVC are charged with it, so that only their pods are stopped.
 */
export class OversizedVolumes {
  readonly #folders: () => ClaimedFolder[]
  readonly #dataDirectory: string
  #measurement: Measurement | undefined
  #charged: Oversized[] = []

  constructor(folders: () => ClaimedFolder[], dataDirectory: string) {
    this.#folders = folders
    this.#dataDirectory = dataDirectory
  }

  get warnings(): Warning[] {
    return this.#charged.map((volume) => this.#warningOf(volume))
  }

  /** Why the pod must not run now. */
  refusal(pod: Pod): string | undefined {
    const volume = this.#charged.find((one) => writesTo(pod, one))
    return volume && this.#warningOf(volume).text
  }

  /** Returns the observations without the shortage that the volumes are charged with, if the other pods still have room. */
  async charge(thresholds: readonly Threshold[], observations: Observations): Promise<Observations> {
    const [shortage] = thresholds.flatMap((threshold) => {
      const observed = observations.get(threshold.signal)
      const least = observed ? thresholdQuantity(threshold, observed.capacity) : 0
      const isShort = observed && threshold.signal.startsWith('nodefs') && observed.available < least
      return isShort ? [{ ...observed, least, resource: signals[threshold.signal].resource }] : []
    })
    if (shortage === undefined) {
      this.#measurement = undefined
      this.#charged = []
      return observations
    }
    const { resource, available, capacity, least } = shortage
    const oversized = await within(patienceMs, this.#measure(resource), () => new Error('still measuring')).catch(
      () => this.#charged,
    )
    const charged: Oversized[] = []
    let lacking = least - available
    // A volume that is slightly over its size is not the cause.
    for (const volume of oversized.filter(({ excess }) => excess >= least / 2)) {
      if (lacking > 0) charged.push(volume)
      lacking -= volume.excess
    }
    this.#charged = charged
    if (lacking > 0 || available < least * minFreeShare) return observations
    // The images' signals describe the same file system if they have the same capacity.
    return new Map(
      [...observations].filter(([signal, one]) => signals[signal].resource !== resource || one.capacity !== capacity),
    )
  }

  /** The largest excess first. */
  #measure(resource: StarvedResource): Promise<Oversized[]> {
    const last = this.#measurement
    if (last?.resource === resource && performance.now() - last.atMs < measurementPauseMs) return last.done
    const measure = async (): Promise<Oversized[]> => {
      const { dev } = statSync(this.#dataDirectory)
      const found: Oversized[] = []
      for (const folder of this.#folders()) {
        if (statSync(folder.path, { throwIfNoEntry: false })?.dev !== dev) continue
        const used = await diskUsage(folder.path, undefined, resource === 'inodes' ? inodesOf : bytesOf)
        found.push({ ...folder, used, excess: used - folder.sizeBytes / (resource === 'inodes' ? bytesPerInode : 1) })
      }
      return found.sort((a, b) => b.excess - a.excess)
    }
    // The pause begins at the end, so that measurements never overlap.
    const measurement: Measurement = {
      resource,
      atMs: Number.POSITIVE_INFINITY,
      done: measure().finally(() => {
        measurement.atMs = performance.now()
      }),
    }
    this.#measurement = measurement
    return measurement.done
  }

  #warningOf({ namespace, claim, used, path }: Oversized): Warning {
    const usage = this.#measurement?.resource === 'inodes' ? `${used} files` : `${Math.round(used / 1e6)} MB`
    return volumeFillsDisk(`${namespace}/${claim}`, usage, path)
  }
}
