/** The size of `data` is limited by a qgroup, so that a full volume leaves the image's spare room to snapshots. */
import { existsSync, readdirSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { succeeds } from './program.ts'

export type Btrfs = (...args: string[]) => Promise<string>

/** A qgroup also counts metadata, and reservations for writes in progress. */
const slackBytes = 8 * 2 ** 20

function qgroupFile(device: string, name: string): string {
  const folders = readdirSync('/sys/fs/btrfs').map((uuid) => `/sys/fs/btrfs/${uuid}`)
  const folder = folders.find((path) => existsSync(`${path}/devices/${basename(device)}`))
  return `${folder ?? '/sys/fs/btrfs'}/qgroups/${name}`
}

export async function limitSize(btrfs: Btrfs, device: string, subvolume: string, sizeBytes: number): Promise<void> {
  await btrfs('quota', 'enable', subvolume)
  // Newer kernels stop counting when a large snapshot is deleted, unless this is at its maximum. Older ones lack the file.
  await succeeds(writeFile(qgroupFile(device, 'drop_subtree_threshold'), '8'))
  await btrfs('qgroup', 'limit', String(sizeBytes + slackBytes), subvolume)
}

/** As of the last transaction. Undefined before `limitSize`. Starts a recount if the kernel asks for one. */
export async function countedBytes(btrfs: Btrfs, device: string, subvolume: string): Promise<number | undefined> {
  const isInconsistent = Number(await readFile(qgroupFile(device, 'inconsistent'), 'utf8').catch(() => 0)) === 1
  // Fails while a recount is running.
  if (isInconsistent) await succeeds(btrfs('quota', 'rescan', subvolume))
  const table = await btrfs('qgroup', 'show', '--raw', '-f', subvolume).catch(() => '')
  const referenced = /^0\/\d+ +(\d+)/m.exec(table)?.[1]
  return referenced === undefined ? undefined : Number(referenced)
}
