/** Reasons why a directory cannot be encrypted. All paths are resolved. */

import { existsSync, readdirSync, readFileSync, readlinkSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { lockNames } from '../../../../framework/data-directory.ts'
import { encryptionOf } from '../../../../worker/host/fscrypt.ts'
import { mountsBelow } from '../../../../worker/host/mount.ts'
import { diskUsage } from '../../../../worker/volume/filesystem/disk-usage.ts'
import { loopsBelow } from '../../../data/volumes/index.ts'
import { canDiscard } from './system-calls.ts'

const ext4Magic = 0xef53
const quickWipeBytes = 20e9
const marginBytes = 64e6

export const kernelHasFscrypt = (): boolean => existsSync('/sys/fs/ext4/features/encryption')

export function fileSystemObstacle(directory: string): string | undefined {
  if (statfsSync(directory).type !== ext4Magic)
    return `${directory} is not on ext4: move it, or encrypt its disk with LUKS`
  if (!kernelHasFscrypt()) return 'this kernel has no fscrypt: use one with CONFIG_FS_ENCRYPTION'
  const { isSupported, keyId } = encryptionOf(directory)
  if (keyId !== undefined) return `${directory} is already encrypted with another key`
  if (isSupported) return undefined
  return `the file system of ${directory} has encryption turned off: run tune2fs -O encrypt on its device, which df ${directory} shows`
}

export async function spaceObstacle(directory: string): Promise<string | undefined> {
  const { bavail, bsize } = statfsSync(directory)
  const neededBytes = (await diskUsage(directory, () => false)) + marginBytes
  if (neededBytes <= bavail * bsize) return undefined
  return `the encrypted copy of ${directory} needs ${Math.ceil(neededBytes / 1e6)} MB, but ${Math.floor((bavail * bsize) / 1e6)} MB are free: free some space`
}

/** Throws if overwriting the free space would keep the node down for more than a few minutes. */
export function assertQuickWipe(directory: string): void {
  const { bfree, bsize } = statfsSync(directory)
  if (bfree * bsize <= quickWipeBytes || canDiscard(directory)) return
  throw new Error(
    `the disk of ${directory} cannot discard, so deleted files stay readable unless its ${Math.round((bfree * bsize) / 1e9)} GB of free space are overwritten while the node is down: give --wipe or --no-wipe`,
  )
}

export const mountedReason = (path: string): string =>
  `${path} is a mount point: mount that disk elsewhere, and put a symbolic link to it here`

/** Throws if anything could still write to the original files, because those writes would be lost. */
export function assertUnused(directory: string): void {
  const [mounted] = mountsBelow([directory]).filter((path) => path !== join(directory, lockNames.boot))
  if (mounted !== undefined) throw new Error(mountedReason(mounted))
  const isInside = (path = '') => path.startsWith(`${directory}/`)
  const [device] = loopsBelow(directory)
  if (device !== undefined) throw new Error(`a file in ${directory} is attached to ${device}: detach it`)
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)) {
    for (const descriptor of ifPresent(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
      const file = ifPresent(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`))
      if (!isInside(file) || !isSameFile(`/proc/${pid}/fd/${descriptor}`, file!)) continue
      const info = ifPresent(() => readFileSync(`/proc/${pid}/fdinfo/${descriptor}`, 'utf8')) ?? ''
      if (/^flags:\t\d*[12]$/m.test(info)) throw new Error(`process ${pid} writes to ${file}: stop it`)
    }
  }
}

/** A process in another mount namespace can have another file under the same path. A deleted file has nothing to lose. */
function isSameFile(descriptor: string, path: string): boolean {
  const [open, named] = [descriptor, path].map((one) => ifPresent(() => statSync(one, { bigint: true })))
  return open !== undefined && open.dev === named?.dev && open.ino === named.ino
}

/** Processes disappear at any time. */
function ifPresent<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
