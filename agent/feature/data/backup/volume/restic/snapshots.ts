/** A backup's facts are tags of its restic snapshot, so that they survive the cluster and plain restic shows them. */

import { abbreviatedPath } from '../../../../../../mesh/file/long-path.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import { uidLength } from '../model/ancestry.ts'
import type { Backup, Lineage, Origin, Unreadable } from '../model/backup.ts'
import type { RepositoryFiles } from './files.ts'
import type { Restic, RunOptions } from './restic.ts'

interface Snapshot {
  id: string
  time: string
  tags?: string[]
  summary?: { total_bytes_processed?: number }
}

/** Replaces `consistent` if a deposed primary may have made the backup. */
export const unconfirmedTag = 'consistent-unconfirmed'

/** All tags but the consistency, separated by commas, as restic's flags take them. */
export function tagsOf(
  { object: { spec = {} } }: LocalVolume,
  lineage: Lineage,
  origin: Origin,
  by?: 'tenant' | 'hand',
): string {
  const tags = [
    ['storage', spec.capacity?.storage],
    ['class', spec.storageClassName ?? ''],
    ...(spec.accessModes ?? []).map((mode) => ['mode', mode]),
    ['uid', lineage.uid],
    ['generation', lineage.generation],
    ...lineage.parents.map((parent) => ['parent', parent]),
    ['node', origin.node],
    ['site', origin.site],
    ['namespace-uid', origin.namespaceUid],
    ['epoch', origin.epoch],
    ['quorum', origin.isUnconfirmed && 'no'],
    ['by', by],
  ]
  return tags.flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`)).join()
}

interface FolderBackup extends Omit<RunOptions, 'cwd'> {
  /** The descriptor of the folder's parent. restic finds the previous backup by the folder's name, on any node. */
  tree: number
  folder: string
  nowMs: number
  flags: string[]
}

const maxNamedFiles = 10

export async function backUpFolder(
  restic: Restic,
  files: RepositoryFiles,
  { tree, folder, nowMs, flags, ...options }: FolderBackup,
): Promise<Pick<Backup, 'id' | 'time' | 'sizeBytes'> & { isIncomplete: boolean; unreadable?: Unreadable }> {
  const time = new Date(nowMs).toISOString()
  const args = ['backup', '--host=skein', `--time=${time.replace('T', ' ').replace('Z', '')}`, ...flags, '--', folder]
  const unreadable: Unreadable = { count: 0, paths: [] }
  const onFailedItem = (path: string): void => {
    const inVolume = path.slice(path.indexOf(`${folder}/`) + folder.length + 1)
    if (++unreadable.count <= maxNamedFiles) unreadable.paths.push(abbreviatedPath(inVolume))
  }
  const cwd = `/proc/${process.pid}/fd/${tree}`
  const { output, isIncomplete } = await restic.run(files, args, { ...options, cwd, onFailedItem })
  const summary = JSON.parse(output) as { snapshot_id: string; total_bytes_processed: number }
  const facts = { id: summary.snapshot_id, sizeBytes: summary.total_bytes_processed, time, isIncomplete }
  return isIncomplete ? { ...facts, unreadable } : facts
}

/** A snapshot's ID is the hash of its content. Each run of restic takes half a second of CPU time to derive its key. */
const known = new Map<string, Backup>()
const maxKnown = 2000

export const snapshotIds = async (files: RepositoryFiles): Promise<string[]> =>
  (await files.list('snapshots')).map(({ name }) => name)

/** In no particular order. Leaves out the snapshots that restic cannot read. */
export async function listBackups(restic: Restic, files: RepositoryFiles, ids?: string[]): Promise<Backup[]> {
  const cached = (ids ?? (await snapshotIds(files))).map((id) => known.get(id))
  if (cached.every((backup) => backup !== undefined)) return cached
  const { output } = await restic.run(files, ['snapshots', '--no-lock'])
  const backups = (JSON.parse(output) as Snapshot[]).map(backupOf)
  if (known.size > maxKnown) known.clear()
  for (const backup of backups) known.set(backup.id, backup)
  return backups
}

/** The uncompressed size of a backup, with equal chunks counted once. */
export async function distinctBytes(restic: Restic, files: RepositoryFiles, id: string): Promise<number> {
  const { output } = await restic.run(files, ['stats', '--no-lock', '--mode=raw-data', id])
  return JSON.parse(output).total_uncompressed_size
}

export function backupOf({ id, time, tags = [], summary }: Snapshot): Backup {
  const values = (key: string) =>
    tags.filter((tag) => tag.startsWith(`${key}=`)).map((tag) => tag.slice(key.length + 1))
  const [[uid = ''], generation] = [values('uid'), Number(values('generation')[0])]
  const isUid = (text: string) => text.length === uidLength && /^[0-9a-f]+$/.test(text)
  const hasLineage = isUid(uid) && Number.isInteger(generation) && generation > 0 && generation < 1e8
  return {
    id,
    time: new Date(time).toISOString(),
    consistency: tags.includes(unconfirmedTag)
      ? 'consistent'
      : ((['consistent', 'unfrozen'] as const).find((tag) => tags.includes(tag)) ?? 'inconsistent'),
    sizeBytes: summary?.total_bytes_processed ?? 0,
    spec: { storage: values('storage')[0], storageClassName: values('class')[0], accessModes: values('mode') },
    lineage: hasLineage ? { uid, generation, parents: values('parent').filter(isUid) } : undefined,
    origin: {
      node: values('node')[0],
      site: values('site')[0],
      namespaceUid: values('namespace-uid')[0],
      ...(values('epoch').length > 0 && { epoch: Number(values('epoch')[0]) }),
      ...(values('quorum').includes('no') && { isUnconfirmed: true }),
    },
    ...(values('by').includes('tenant') && { isByTenant: true }),
    ...(values('by').includes('hand') && { isByHand: true }),
  }
}
