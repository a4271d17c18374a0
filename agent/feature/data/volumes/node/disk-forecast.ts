/** Sparse images may grow beyond their disk, so the node warns while there is still time. */
import { statfs } from 'node:fs/promises'
import type { Warning } from '../../../../framework/warning.ts'
import type { HeldState } from '../holder/held-state.ts'
import { waitsForSpace } from '../holder/held-writes.ts'
import type { DiskUsage } from '../image/image.ts'
import { bytesText, snapshotsText } from '../shared/text.ts'
import { volumesOutgrowDisk, volumeWritesWait } from './warnings.ts'

export interface ImageSpace extends DiskUsage {
  volume: string
  pvc: string
  isTrashed: boolean
}

export interface DiskFacts {
  freeBytes: number
  totalBytes: number
  /** Of all images, within the last day. */
  grownBytes: number
  /** The largest first. */
  images: ImageSpace[]
}

const hourMs = 3_600_000
const sumOf = (images: ImageSpace[], field: 'fileBytes' | 'allocatedBytes'): number =>
  images.reduce((sum, image) => sum + image[field], 0)

/** Whether the volumes can cause disk pressure, and less than a fifth of the disk or two days of their growth is left. Pure. */
export function isAtRisk({ freeBytes, totalBytes, grownBytes, images }: DiskFacts): boolean {
  const live = images.filter(({ isTrashed }) => !isTrashed)
  const growableBytes = sumOf(live, 'fileBytes') - sumOf(live, 'allocatedBytes')
  const canFill = growableBytes > Math.max(0, freeBytes - totalBytes / 20)
  return canFill && freeBytes < Math.max(totalBytes / 5, 2 * grownBytes)
}

function usageText({ freeBytes, images }: DiskFacts): string {
  const largest = images.slice(0, 3)
  const names = largest.map(
    (one) =>
      `${one.pvc} (${bytesText(one.allocatedBytes - (one.snapshotBytes ?? 0))}${snapshotsText(one.snapshotBytes)}${one.isTrashed ? ', deleted' : ''})`,
  )
  const trashed = images.filter(({ isTrashed }) => isTrashed)
  return `${bytesText(freeBytes)} are free, the largest volumes are ${names.join(', ')}, and the trash holds ${bytesText(sumOf(trashed, 'allocatedBytes'))}`
}

export class DiskForecast {
  #facts: DiskFacts | undefined
  #isMeasuring = false
  /** The images' space at the first measurement of each of the last 24 hours. A restart forgets it. */
  readonly #hourly = new Map<number, number>()

  constructor(
    private readonly directory: string,
    private readonly allHeld: () => HeldState[],
  ) {}

  get warnings(): Warning[] {
    const facts = this.#facts
    if (!facts) return []
    const waiting = this.allHeld().filter(waitsForSpace)
    const trashed = facts.images.find(({ isTrashed }) => isTrashed)?.volume
    if (!waiting[0]) return isAtRisk(facts) ? [volumesOutgrowDisk(usageText(facts), trashed)] : []
    // The volume that waits may be a small one. Only a volume that waits cannot delete its own files.
    const largest = facts.images.find(({ isTrashed }) => !isTrashed) ?? {
      pvc: pvcOf(waiting[0]),
      volume: waiting[0].name,
    }
    const folder = waiting.find(({ name }) => name === largest.volume)?.image.dataPath
    return [volumeWritesWait(waiting.map(pvcOf), usageText(facts), { pvc: largest.pvc, folder }, trashed)]
  }

  /** Never rejects. One measurement at a time, because the disk may hang. */
  async measure(): Promise<void> {
    if (this.#isMeasuring) return
    this.#isMeasuring = true
    // An image may be deleted meanwhile, and a failed disk has its own warning.
    this.#facts = await this.#read().catch(() => this.#facts)
    this.#isMeasuring = false
  }

  async #read(): Promise<DiskFacts | undefined> {
    const found = await Promise.allSettled(this.allHeld().map(spaceOf))
    const images = found.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
    if (images.length === 0) return undefined
    images.sort((a, b) => b.allocatedBytes - a.allocatedBytes)
    const { bavail, blocks, bsize } = await statfs(this.directory)
    const [hour, usedBytes] = [Math.floor(performance.now() / hourMs), sumOf(images, 'allocatedBytes')]
    if (!this.#hourly.has(hour)) this.#hourly.set(hour, usedBytes)
    for (const earlier of this.#hourly.keys()) if (earlier < hour - 24) this.#hourly.delete(earlier)
    const grownBytes = usedBytes - Math.min(...this.#hourly.values())
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize, grownBytes, images }
  }
}

const pvcOf = ({ volume: { spec } }: HeldState): string => `${spec.claim.namespace}/${spec.claim.name}`

async function spaceOf(held: HeldState): Promise<ImageSpace> {
  const isTrashed = held.volume.status.trashedAt !== undefined
  return { volume: held.name, pvc: pvcOf(held), isTrashed, ...(await held.image.diskUsage()) }
}
