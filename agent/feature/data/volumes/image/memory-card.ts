import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import { deviceNumber } from './loop.ts'

const entriesOf = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory) : [])

/**
 * Whether a filesystem is on an SD card or eMMC, also through LVM, LUKS or RAID. If its device is unknown, as with btrfs and ZFS,
 * any such disk in the machine counts. A card in a USB reader is not recognized.
 *
 * @param device `st_dev` of one of its files
 */
export function isMemoryCard(device: bigint, sysfs = '/sys'): boolean {
  const usesCard = (name: string): boolean =>
    name.startsWith('mmcblk') || entriesOf(join(sysfs, 'class/block', name, 'slaves')).some(usesCard)
  const link = join(sysfs, 'dev/block', deviceNumber(device))
  return (existsSync(link) ? [basename(realpathSync(link))] : entriesOf(join(sysfs, 'class/block'))).some(usesCard)
}
