/** Estimates how long flash storage lasts at the rate at which this machine writes to it. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { Warning } from '../../../framework/warning.ts'
import { diskWear } from './warnings.ts'

/** How often a disk can be written in full. Disks do not report that, so these are assumptions for consumer hardware. */
const fullWrites = { card: 300, ssd: 600 }
const minYears = 3
const dayMs = 86_400_000
const keptDays = 7
/** A burst such as a restore may span two days. */
const ignoredDays = 2
const sectorBytes = 512
/** Vendors and models of virtual disks, whose size says nothing about the flash below them. */
const virtualDisk = /virtual|qemu|vmware|vbox|msft|google|nvme_card|elastic|blockvolume|lio-org/i

interface FlashDisk {
  enduranceBytes: number
  /** Since the disk appeared, by all programs. */
  writtenBytes: number
}

async function flashDiskAt(directory: string, name: string): Promise<FlashDisk | undefined> {
  if (!/^(?:sd[a-z]+|nvme\d+n\d+|mmcblk\d+)$/.test(name)) return undefined
  const files = ['size', 'stat', 'removable', 'queue/rotational', 'device/vendor', 'device/model']
  // Not every kind of disk has every file.
  const read = (file: string) => readFile(join(directory, name, file), 'utf8').catch(() => '')
  const [size, stat = '', removable, rotational, ...product] = await Promise.all(files.map(read))
  // USB sticks and card readers often claim to rotate.
  const isCard = name.startsWith('mmcblk') || Number(removable) === 1
  if ((!isCard && Number(rotational) === 1) || virtualDisk.test(product.join())) return undefined
  const enduranceBytes = Number(size) * sectorBytes * fullWrites[isCard ? 'card' : 'ssd']
  // The seventh field counts written sectors.
  const writtenBytes = Number(stat.trim().split(/\s+/)[6]) * sectorBytes
  return enduranceBytes > 0 && writtenBytes >= 0 ? { enduranceBytes, writtenBytes } : undefined
}

/** The mean without the busiest days. 0 until there are enough days. */
function usualBytesPerDay(days: readonly number[]): number {
  const usual = days.toSorted((a, b) => b - a).slice(ignoredDays)
  return usual.reduce((sum, bytes) => sum + bytes / usual.length, 0)
}

interface History extends FlashDisk {
  /** Of the last sample, in days since 1970. */
  day: number
  /** The bytes of each day on which the node ran, oldest first. The last day is incomplete. */
  days: number[]
}

function withSample(last: History | undefined, disk: FlashDisk, day: number): History {
  if (last?.enduranceBytes !== disk.enduranceBytes) return { ...disk, day, days: [0] }
  // A boot resets the counter.
  const addedBytes = disk.writtenBytes - (last.writtenBytes <= disk.writtenBytes ? last.writtenBytes : 0)
  const days = last.days.with(-1, last.days.at(-1)! + addedBytes)
  return { ...disk, day, days: day === last.day ? days : [...days.slice(-keptDays), 0] }
}

/** A missing or damaged file only delays the estimate. */
async function readHistories(file: string): Promise<Map<string, History>> {
  try {
    const entries = Object.entries<History>(JSON.parse(await readFile(file, 'utf8')))
    return new Map(entries.filter(([, { days }]) => days.length > 0 && days.every(Number.isFinite)))
  } catch {
    return new Map()
  }
}

export class FlashWear {
  #disks: Map<string, History> | undefined

  /** @param file keeps the counts, because some servers are switched off every night */
  constructor(
    private readonly file: string,
    private readonly directory = '/sys/block',
  ) {}

  /** Never rejects. The writes after the last sample of a boot are not counted. */
  async sample(nowMs: number): Promise<void> {
    const last = this.#disks ?? (await readHistories(this.file))
    const disks = new Map<string, History>()
    for (const name of await readdir(this.directory).catch(() => [])) {
      const disk = await flashDiskAt(this.directory, name)
      if (disk) disks.set(name, withSample(last.get(name), disk, Math.floor(nowMs / dayMs)))
    }
    this.#disks = disks
    if (disks.size === 0) return
    await writeAtomically(this.file, JSON.stringify(Object.fromEntries(disks)), { sync: 'none' }).catch(() => {
      // A full disk has its own warning, and the counts stay in memory.
    })
  }

  warnings(): Warning[] {
    return [...(this.#disks ?? [])].flatMap(([name, { enduranceBytes, days }]) => {
      const bytesPerDay = usualBytesPerDay(days.slice(0, -1))
      const years = enduranceBytes / bytesPerDay / 365
      return years < minYears ? diskWear(name, bytesPerDay, Math.ceil(years * 12)) : []
    })
  }
}
