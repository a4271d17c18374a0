import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Peer, Peers } from '../../../framework/peer-rpc.ts'
import type { RunTransfer } from '../../../framework/traffic-attribution.ts'
import type { Payload } from '../../../payload/payload.ts'
import { isMarked } from '../../../worker/volume/local-path/node-path.ts'
import type { ReplicatedData } from '../../volumes/index.ts'
import type { SnapshotFeed } from '../scheduled/feed.ts'
import type { LocalVolume } from '../shared/volume.ts'
import type { CaptureOptions } from './capture/capture.ts'
import type { VolumeSettings } from './model/settings.ts'

/** What volume backups use of their node. */
export interface BackupContext extends Omit<CaptureOptions, 'restic'> {
  nodeName: string
  /** The folder of this node's local-path volumes. */
  storage: string
  socketDirectory: string
  client: Client
  peers: Peers
  /** All members of the cluster. `peers` leaves out the edge nodes. */
  nodes(): readonly Peer[]
  liveKeyring: LiveKeyring
  payload: Pick<Payload, 'path'> | undefined
  snapshots: SnapshotFeed
  runTransfer: RunTransfer
  /** Whether the site's hours allow a scheduled backup to start. */
  isInHours(): boolean
  replicatedData: ReplicatedData
  /** Of the whole cluster. */
  volumes(): LocalVolume[]
  settings(): VolumeSettings
  log: Logger
}

/** Whether the volume's folder belongs in this node's storage folder or in a `nodePath`. No other path is ever read or written. */
export function isHere({ nodeName, storage }: BackupContext, { node, name, path, replicated }: LocalVolume): boolean {
  if (replicated) return node === nodeName
  if (node !== nodeName || basename(path) !== name) return false
  if (isMarked(dirname(path))) return true
  try {
    return dirname(path) === storage || realpathSync(dirname(path)) === realpathSync(storage)
  } catch {
    // The path is from a server with another data directory.
    return false
  }
}

/** Whether a volume of this node has its data. */
export function hasData({ replicatedData }: BackupContext, { name, path, replicated }: LocalVolume): boolean {
  return replicated ? replicated.isPopulated && !replicatedData.lacksImage(name) : existsSync(path)
}
