/** A backup's facts are tags of its restic snapshot, so that they survive the cluster and plain restic shows them. */

import type { LocalVolume } from '../../shared/volume.ts'
import { type Backup, type Consistency, newestFirst } from '../model/backup.ts'
import type { RepositoryFiles } from './files.ts'
import type { Restic, RunOptions } from './restic.ts'

interface Snapshot {
  id: string
  time: string
  tags?: string[]
  summary?: { total_bytes_processed?: number }
}

/** Separated by commas, as restic's flags take them. */
export function tagsOf({ object: { spec = {} } }: LocalVolume, consistency: Consistency): string {
  const modes = (spec.accessModes ?? []).map((mode) => `mode=${mode}`)
  return [consistency, `storage=${spec.capacity?.storage}`, `class=${spec.storageClassName ?? ''}`, ...modes].join()
}

interface FolderBackup extends Omit<RunOptions, 'cwd'> {
  /** The descriptor of the folder's parent. restic finds the previous backup by the folder's name, on any node. */
  tree: number
  folder: string
  nowMs: number
  flags: string[]
}

export async function backUpFolder(
  restic: Restic,
  files: RepositoryFiles,
  { tree, folder, nowMs, flags, ...options }: FolderBackup,
): Promise<Pick<Backup, 'id' | 'time' | 'sizeBytes'> & { isIncomplete: boolean }> {
  const time = new Date(nowMs).toISOString()
  const args = ['backup', '--host=skein', `--time=${time.replace('T', ' ').replace('Z', '')}`, ...flags, '--', folder]
  const { output, isIncomplete } = await restic.run(files, args, { ...options, cwd: `/proc/${process.pid}/fd/${tree}` })
  const summary = JSON.parse(output) as { snapshot_id: string; total_bytes_processed: number }
  return { id: summary.snapshot_id, sizeBytes: summary.total_bytes_processed, time, isIncomplete }
}

/** Newest first. */
export async function listBackups(restic: Restic, files: RepositoryFiles): Promise<Backup[]> {
  if ((await files.list('snapshots')).length === 0) return []
  const { output } = await restic.run(files, ['snapshots', '--no-lock'])
  return newestFirst((JSON.parse(output) as Snapshot[]).map(backupOf))
}

function backupOf({ id, time, tags = [], summary }: Snapshot): Backup {
  const values = (key: string) =>
    tags.filter((tag) => tag.startsWith(`${key}=`)).map((tag) => tag.slice(key.length + 1))
  return {
    id,
    time: new Date(time).toISOString(),
    consistency: (['consistent', 'unfrozen'] as const).find((tag) => tags.includes(tag)) ?? 'inconsistent',
    sizeBytes: summary?.total_bytes_processed ?? 0,
    spec: { storage: values('storage')[0], storageClassName: values('class')[0], accessModes: values('mode') },
  }
}
