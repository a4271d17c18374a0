/** A full host disk would turn a sparse btrfs read-only, so its file is allocated in full and stays so. */
import { open, readFile, statfs, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { runDiskProgram } from '../../../../../../mesh/program/program.ts'
import { disableCopyOnWrite, queueFile } from '../loop.ts'
import { succeeds } from '../program.ts'

/** Creates or grows a file with all its blocks reserved, so that writes to it succeed on a full disk. Never shrinks it. */
export async function allocateFile(path: string, sizeBytes: number): Promise<void> {
  const file = await open(path, 'a', 0o600)
  try {
    const [{ blocks }, { bavail, bsize }] = [await file.stat(), await statfs(path)]
    const [neededMib, freeMib] = [(sizeBytes - blocks * 512) / 2 ** 20, (bavail * bsize) / 2 ** 20]
    if (neededMib > freeMib) {
      throw new Error(
        `the volume needs ${Math.ceil(neededMib)} MiB in ${dirname(dirname(path))}, but ${Math.floor(freeMib)} MiB are free: free some disk space`,
      )
    }
    await disableCopyOnWrite(path)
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
