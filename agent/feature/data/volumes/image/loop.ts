import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { readFile, statfs, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { runDiskProgram, tryProgramSync } from '../../../../../mesh/program/program.ts'
import { unmountBelow } from '../../../../worker/host/mount.ts'
import { succeeds } from './program.ts'

const releaseMs = 10_000

export const queueFile = (device: string, name: string): string => `/sys/block/${basename(device)}/queue/${name}`

/** On a btrfs host, overwriting needs new blocks otherwise. Works only on an empty file. The image also works without it. */
export async function disableCopyOnWrite(path: string): Promise<void> {
  const isOnBtrfs = (await statfs(path)).type >>> 0 === 0x9123683e
  if (isOnBtrfs && statSync(path).size === 0) await succeeds(runDiskProgram(['chattr', '+C', path]))
}

/**
 * The loop devices of the files below a directory (resolved path). The kernel's path does not identify a file: another mount
 * namespace, such as a container's, may have another file under the same path. So the inode has to be the same too.
 */
export function loopsBelow(directory: string): string[] {
  const pathOf = (name: string): string => {
    try {
      return readFileSync(`/sys/block/${name}/loop/backing_file`, 'utf8').trimEnd()
    } catch {
      // Not an attached loop device.
      return ''
    }
  }
  return readdirSync('/sys/block')
    .filter((name) => pathOf(name).startsWith(`${directory}/`) && isBackedBy(`/dev/${name}`, pathOf(name), directory))
    .map((name) => `/dev/${name}`)
}

/** `st_dev` as MAJOR:MINOR. */
const deviceNumber = (dev: bigint): string => `${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xfff00n)}`

/** A deleted file has no inode to compare, and counts if it was on the directory's filesystem. */
function isBackedBy(device: string, path: string, directory: string): boolean {
  const command = ['losetup', '--noheadings', '--output', 'BACK-MAJ:MIN,BACK-INO', device]
  // Prints nothing if the device has been detached meanwhile.
  const [filesystem, inode] = tryProgramSync(command).stdout.toString().trim().split(/\s+/)
  const isDeleted = path.endsWith(' (deleted)')
  const own = statSync(isDeleted ? directory : path, { bigint: true, throwIfNoEntry: false })
  if (!own) return false
  return filesystem === deviceNumber(own.dev) && (isDeleted || inode === String(own.ino))
}

/** The kernel detaches a device that is still in use when its last user closes it. */
export async function detachLoopsBelow(directory: string): Promise<void> {
  for (const device of loopsBelow(directory)) {
    // The limit would outlive the attachment and affect the device's next user.
    const limit = await readFile(queueFile(device, 'discard_max_hw_bytes'))
    await succeeds(writeFile(queueFile(device, 'discard_max_bytes'), limit))
    if (loopsBelow(directory).includes(device)) await runDiskProgram(['losetup', '--detach', device])
  }
}

/** Unmounts and detaches all images of a stopped node. Their data stays. */
export async function releaseImages(directory: string): Promise<void> {
  if (!existsSync(directory)) return
  unmountBelow([realpathSync(directory)])
  await detachLoopsBelow(realpathSync(directory))
  // udev, or the mount namespace of a container that is starting, may use a device for a moment.
  const endMs = performance.now() + releaseMs
  while (loopsBelow(realpathSync(directory)).length > 0 && performance.now() < endMs) await Bun.sleep(100)
}
