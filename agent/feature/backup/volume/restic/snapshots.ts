/** A backup's facts are tags of its restic snapshot, so that they survive the cluster and plain restic shows them. */

import type { LocalVolume } from '../../shared/volume.ts'
import { type Backup, type Consistency, newestFirst } from '../model/backup.ts'
import type { RepositoryFiles } from './files.ts'
import type { Restic } from './restic.ts'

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
