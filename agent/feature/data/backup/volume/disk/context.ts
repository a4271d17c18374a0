import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { PodStreams } from '../../../../../../api/server/pod/pod-streams.ts'
import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import type { RequestOf } from '../../../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../../../framework/data-directory.ts'
import type { RunningNode } from '../../../../../framework/feature.ts'
import type { Payload } from '../../../../../payload/payload.ts'
import { isMarked } from '../../../../../worker/volume/local-path/node-path.ts'
import { trashReplacedCall } from '../../../../../worker/volume/local-path/rpc.ts'
import type { VolumeUsers } from '../../../../../worker/volume-users.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import type { CaptureOptions } from '../capture/capture.ts'
import { releaseFileIn } from '../capture/hooks.ts'

/** What reading and writing a node's folders needs. An edge node has it too. */
export interface DiskContext extends Omit<CaptureOptions, 'restic'> {
  nodeName: string
  /** The folder of this node's local-path volumes. */
  storage: string
  socketDirectory: string
  payload: Pick<Payload, 'path'> | undefined
  trashReplaced(request: RequestOf<typeof trashReplacedCall>): Promise<unknown>
  log: Logger
}

export interface DiskNeeds extends Pick<DiskContext, 'payload' | 'log'> {
  directory: DataDirectory
  assignment: { nodeName: string }
  podStreams: Pick<PodStreams, 'exec'>
  volumeUsers: VolumeUsers
  running: Pick<RunningNode, 'admin'>
}

export function diskContext(node: DiskNeeds, clock: Clock, signal: AbortSignal): DiskContext {
  const { directory, payload, podStreams } = node
  return {
    nodeName: node.assignment.nodeName,
    storage: directory.volumes,
    directory: join(directory.worker, 'backup'),
    socketDirectory: join(directory.run, 'restic'),
    users: node.volumeUsers,
    exec: (pod, options) => podStreams.exec(pod, options),
    trashReplaced: (request) => node.running.admin.call(trashReplacedCall, request),
    log: node.log.child('volume-backups'),
    payload,
    clock,
    signal,
  }
}

/** Whether an agent was killed during a backup or restore. */
export const wasInterrupted = ({ directory, storage }: DiskContext): boolean =>
  [releaseFileIn(directory), join(storage, '.restore')].some(existsSync)

/** Whether the folder belongs in this node's storage folder or in a `nodePath`. No other path is ever read or written. */
export function isOwnFolder({ storage }: DiskContext, { name, path }: Pick<LocalVolume, 'name' | 'path'>): boolean {
  if (basename(path) !== name) return false
  if (isMarked(dirname(path))) return true
  try {
    return dirname(path) === storage || realpathSync(dirname(path)) === realpathSync(storage)
  } catch {
    // The path is from a server with another data directory.
    return false
  }
}
