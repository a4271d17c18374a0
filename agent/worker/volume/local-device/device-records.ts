import { createHash } from 'node:crypto'
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { PersistentVolume } from '../../../../api/schema/generated/types/core-v1.ts'
import { syncDirectory } from '../../../../mesh/file/atomic-file.ts'
import { readText } from '../../host/kernel-files.ts'

/** A block device as the kernel describes it. */
export interface BlockDevice {
  /** Without links. */
  path: string
  sizeBytes: number
  /** The same after a reboot, and different for a replacement disk, as far as the hardware has a serial number. */
  identity: string
}

const blockFolder = '/sys/class/block'
const volumeFile = ({ metadata }: PersistentVolume): string => `volume-${basename(metadata!.uid!)}`
const identityFiles = ['loop/backing_file', 'dm/uuid', 'md/uuid', 'wwid', 'device/wwid', 'device/cid', 'serial']

/** @param path as the PV names the device, which identifies a disk that has no serial number */
export function blockDeviceAt(path: string, deviceNumber: number): BlockDevice {
  const major = Math.floor(deviceNumber / 2 ** 8) % 2 ** 12
  const minor = (deviceNumber % 2 ** 8) + Math.floor(deviceNumber / 2 ** 20) * 2 ** 8
  const own = realpathSync(`/sys/dev/block/${major}:${minor}`)
  return { path: realpathSync(path), ...describe(own, path) }
}

/** @param own the device's folder in /sys */
function describe(own: string, path: string): Omit<BlockDevice, 'path'> {
  const start = attribute(own, 'start')
  const disk = start === '' ? own : dirname(own)
  const serial = identityFiles.map((name) => attribute(disk, name)).find((text) => text !== '')
  const sizeBytes = Number(attribute(own, 'size')) * 512
  return { sizeBytes, identity: [serial ?? path, start, sizeBytes].join(' ') }
}

/** The kernel assigns these names in the order in which it finds the devices, so they can change at a boot. */
export const isKernelName = (path: string): boolean =>
  /^\/dev\/(?:(?:s|h|v|xv)d[a-z]|(?:nvme|mmcblk|loop|dm-|md)\d)/.test(path)

/** Empty if this kind of device has no such attribute. */
function attribute(folder: string, name: string): string {
  return readText(join(folder, name))
}

/**
 * Records on this node's disk which `local` volumes were mounted, by PV and by device: a PV may be re-created or lost
 * in a restore, and another disk may appear under the PV's path. Needs no quorum.
 */
export class DeviceRecords {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
  }

  wasMounted(volume: PersistentVolume, device: BlockDevice): boolean {
    return this.#mountedFiles(volume, device).some((file) => existsSync(file))
  }

  /** The present name of the device that the PV first used, if that is another one and still in this server. */
  movedDevice(volume: PersistentVolume, device: BlockDevice): string | undefined {
    const recorded = attribute(this.#folder, volumeFile(volume))
    const isRecorded = ({ identity }: Pick<BlockDevice, 'identity'>) =>
      recorded === `${volume.metadata!.name} ${identity}`
    if (recorded === '' || isRecorded(device)) return undefined
    return readdirSync(blockFolder).find((name) => isRecorded(describe(realpathSync(join(blockFolder, name)), '')))
  }

  async noteMounted(volume: PersistentVolume, device: BlockDevice): Promise<void> {
    for (const file of this.#mountedFiles(volume, device)) {
      if (!existsSync(file)) await this.#write(file, `${volume.metadata!.name} ${device.identity}\n`)
    }
  }

  /** Whether mkfs was started and the device not mounted since: what is on it is then only the start of a file system. */
  isHalfFormatted(device: BlockDevice): boolean {
    return existsSync(this.#deviceFile('formatting', device))
  }

  noteFormatting(device: BlockDevice): Promise<void> {
    return this.#write(this.#deviceFile('formatting', device), `${device.identity}\n`)
  }

  async noteFormatted(device: BlockDevice): Promise<void> {
    if (!this.isHalfFormatted(device)) return
    await rm(this.#deviceFile('formatting', device), { force: true })
    await syncDirectory(this.#folder)
  }

  /** The records have to survive a power cut, which is also what damages a device. */
  async #write(file: string, text: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    await writeFile(file, text, { mode: 0o600, flush: true })
    await syncDirectory(this.#folder)
  }

  #mountedFiles(volume: PersistentVolume, device: BlockDevice): string[] {
    return [join(this.#folder, volumeFile(volume)), this.#deviceFile('device', device)]
  }

  #deviceFile(prefix: string, { identity }: BlockDevice): string {
    return join(this.#folder, `${prefix}-${createHash('sha256').update(identity).digest('hex').slice(0, 32)}`)
  }
}
