/** The size of `data` is limited by a qgroup, so that a full volume leaves the image's spare room to snapshots. */
import { existsSync, readdirSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { succeeds } from '../program.ts'

export type Btrfs = (...args: string[]) => Promise<string>

/** A qgroup also counts metadata, and reservations for writes in progress. */
const slackBytes = 8 * 2 ** 20

function qgroupFile(device: string, name: string): string {
  const folders = readdirSync('/sys/fs/btrfs').map((uuid) => `/sys/fs/btrfs/${uuid}`)
  const folder = folders.find((path) => existsSync(`${path}/devices/${basename(device)}`))
  return `${folder ?? '/sys/fs/btrfs'}/qgroups/${name}`
}

export interface Qgroup {
  /** The subvolume's size as of the last transaction. */
  countedBytes(): Promise<number | undefined>
}

export async function limitSize(btrfs: Btrfs, device: string, subvolume: string, sizeBytes: number): Promise<Qgroup> {
  await btrfs('quota', 'enable', subvolume)
  // Newer kernels stop counting when a large snapshot is deleted, unless this is at its maximum. Older ones lack the file.
  await succeeds(writeFile(qgroupFile(device, 'drop_subtree_threshold'), '8'))
  await btrfs('qgroup', 'limit', String(sizeBytes + slackBytes), subvolume)
  const id = Number(await btrfs('inspect-internal', 'rootid', subvolume))
  const folder = qgroupFile(device, '')
  const read = (name: string): Promise<number | undefined> =>
    readFile(folder + name, 'utf8').then(Number, () => undefined)
  return {
    async countedBytes() {
      const [inconsistent, referenced] = await Promise.all(['inconsistent', `0_${id}/referenced`].map(read))
      // The kernel has stopped counting. The command fails if a recount is running already.
      if (inconsistent) await succeeds(btrfs('quota', 'rescan', subvolume))
      return referenced
    },
  }
}
