import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { open, readFile, statfs, writeFile } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { runDiskProgram, tryProgramSync } from '../../../../../mesh/program/program.ts'
import { unmountBelow } from '../../../../worker/host/mount.ts'
import { succeeds } from './program.ts'

const releaseMs = 10_000

const queueFile = (device: string, name: string): string => `/sys/block/${basename(device)}/queue/${name}`

/** Creates or grows a file with all its blocks reserved, so that writes to it succeed on a full disk. Never shrinks it. */
export async function allocateFile(path: string, sizeBytes: number): Promise<void> {
  const file = await open(path, 'a', 0o600)
  try {
    const [{ size, blocks }, { bavail, bsize, type }] = [await file.stat(), await statfs(path)]
    const [neededMib, freeMib] = [(sizeBytes - blocks * 512) / 2 ** 20, (bavail * bsize) / 2 ** 20]
    if (neededMib > freeMib) {
      throw new Error(
        `the volume needs ${Math.ceil(neededMib)} MiB in ${dirname(dirname(path))}, but ${Math.floor(freeMib)} MiB are free: free some disk space`,
      )
    }
    // On a btrfs host, overwriting needs new blocks unless copy-on-write is off. The image also works without that.
    if (size === 0 && type >>> 0 === 0x9123683e) await succeeds(runDiskProgram(['chattr', '+C', path]))
    await runDiskProgram(['fallocate', '--length', String(sizeBytes), path])
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Returns the file's loop device, at the file's current size. Two devices for one file would corrupt it. */
export async function attachLoop(path: string): Promise<string> {
  const losetup = async (...args: string[]) => (await runDiskProgram(['losetup', ...args])).trim()
  const [attached] = (await losetup('--noheadings', '--output', 'NAME', '--associated', path)).split('\n')
  const device = attached || (await losetup('--find', '--show', path))
  if (attached) await losetup('--set-capacity', device)
  // Direct I/O avoids caching every page twice. Where the host's filesystem refuses it, flushes still reach the disk.
  await succeeds(losetup('--direct-io=on', device))
  // Otherwise the host's periodic fstrim would make the file sparse.
  if (Number(await readFile(queueFile(device, 'discard_max_bytes'), 'utf8')) > 0) {
    await writeFile(queueFile(device, 'discard_max_bytes'), '0')
  }
  return device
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
