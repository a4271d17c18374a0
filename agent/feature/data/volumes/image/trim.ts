/** Returns the unused space of an image's filesystem to the host. */
import { readdirSync, readFileSync } from 'node:fs'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { loopsBelow, releaseImages } from './loop.ts'
import { succeeds } from './program.ts'

/** Another program may take a free loop device first. */
const maxAttempts = 5
/** One at a time, so that the node needs only one additional loop device. */
const turn = new Semaphore(1)

/**
 * The kernel punches the holes, because only btrfs knows which blocks are free. Without fstrim, a loop device with discard, or a
 * host filesystem with holes, the file keeps its size.
 *
 * @param directory has the file and its mount point `top`. Nothing below it is mounted afterwards.
 */
export function trimImage(directory: string, file: string, top: string): Promise<void> {
  return turn.run(async () => {
    try {
      const device = await attachWithDiscard(directory, file)
      if (!device) return
      await runDiskProgram(['mount', '-t', 'btrfs', '-o', 'noatime,nodiscard,nosuid,nodev', device, top])
      await succeeds(runDiskProgram(['fstrim', top]))
    } finally {
      await releaseImages(directory)
    }
  })
}

/**
 * `attachLoop` turns discard off, and recent kernels (seen on 7.3) never let that device turn it on again. The device with the
 * highest number is the last that `losetup --find` hands out. If it is taken or has no discard, losetup creates the next.
 */
async function attachWithDiscard(directory: string, file: string): Promise<string | undefined> {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    await releaseImages(directory)
    // Two devices for one file would corrupt it.
    if (loopsBelow(directory).length > 0) throw new Error('another program still has the deleted image open')
    const numbers = readdirSync('/sys/block').flatMap((name) => /^loop(\d+)$/.exec(name)?.[1] ?? [])
    const name = `loop${Math.max(0, ...numbers.map(Number)) + (attempt === 0 ? 0 : 1)}`
    if (!(await succeeds(runDiskProgram(['losetup', `/dev/${name}`, file])))) continue
    const limitOf = (limit: string): number => Number(readFileSync(`/sys/block/${name}/queue/${limit}`, 'utf8'))
    if (limitOf('discard_max_bytes') > 0) return `/dev/${name}`
    if (limitOf('discard_max_hw_bytes') === 0) break
  }
  return undefined
}
