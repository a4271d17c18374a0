/** Estimates how long flash storage lasts at the rate at which this machine writes to it. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Warning } from '../../../framework/warning.ts'
import { diskWear } from './warnings.ts'

/** How often a disk can be written in full. Disks do not report that, so these are assumptions for consumer hardware. */
const fullWrites = { card: 300, ssd: 600 }
const minYears = 3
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

export class FlashWear {
  /** `days` has the bytes of each day, oldest first. */
  #disks = new Map<string, FlashDisk & { days: number[] }>()

  constructor(private readonly directory = '/sys/block') {}

  /** Call it at the start, and then once a day. Never rejects. */
  async sample(): Promise<void> {
    const disks = new Map<string, FlashDisk & { days: number[] }>()
    for (const name of await readdir(this.directory).catch(() => [])) {
      const [disk, last] = [await flashDiskAt(this.directory, name), this.#disks.get(name)]
      if (!disk) continue
      const isSame = last?.enduranceBytes === disk.enduranceBytes && last.writtenBytes <= disk.writtenBytes
      const days = isSame ? [...last.days, disk.writtenBytes - last.writtenBytes].slice(-keptDays) : []
      disks.set(name, { ...disk, days })
    }
    this.#disks = disks
  }

  warnings(): Warning[] {
    return [...this.#disks].flatMap(([name, { enduranceBytes, days }]) => {
      const bytesPerDay = usualBytesPerDay(days)
      const years = enduranceBytes / bytesPerDay / 365
      return years < minYears ? diskWear(name, bytesPerDay, Math.ceil(years * 12)) : []
    })
  }
}
