import type { AdminRegistry } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { takeExtraSnapshotCall, takeSnapshotCall } from './rpc.ts'
import type { SnapshotRepositoryOptions } from './scheduled/repository.ts'

interface Sources extends Omit<SnapshotRepositoryOptions, 'folder'> {
  admin: Pick<AdminRegistry, 'call'>
  directory: DataDirectory
}

/**
 * Takes a snapshot and returns its name, also while the backup feature is down, which an upgrade may be meant to repair.
 * Only this node has the snapshot then, so the result names the node. The feature copies and prunes it once it runs.
 */
export async function takeSnapshot(sources: Sources): Promise<string> {
  const taken = await sources.admin.call(takeSnapshotCall)
  if (taken) return taken.name
  const { SnapshotRepository } = await import('./scheduled/repository.ts')
  const name = await new SnapshotRepository({ ...sources, folder: sources.directory.snapshots }).take()
  return `${name} on ${sources.assignment.nodeName}`
}

/** Takes a backup that does not count towards `keep`, and returns its name. Rejects if the backup feature is not running. */
export async function takeExtraBackup(admin: Pick<AdminRegistry, 'call'>): Promise<string> {
  const taken = await admin.call(takeExtraSnapshotCall)
  if (!taken) throw new Error('the feature backup is not running')
  return taken.name
}
