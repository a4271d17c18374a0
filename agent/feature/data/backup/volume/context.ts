import { existsSync } from 'node:fs'
import type { Client } from '../../../../../api/client/client.ts'
import type { EventSink } from '../../../../../api/client/event/event-sink.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { Peer, Peers } from '../../../../framework/peer-rpc.ts'
import type { RunTransfer } from '../../../../framework/traffic-attribution.ts'
import type { ReplicatedData } from '../../volumes/index.ts'
import type { SnapshotFeed } from '../scheduled/feed.ts'
import type { LocalVolume } from '../shared/volume.ts'
import { type DiskContext, isOwnFolder } from './disk/context.ts'
import type { Disk } from './disk/disk.ts'
import type { Sessions } from './edge/sessions.ts'
import type { Timing } from './model/schedule.ts'
import type { VolumeSettings } from './model/settings.ts'
import type { Records } from './records.ts'
import type { Restic } from './restic/restic.ts'
import type { Stores } from './store/stores.ts'

/** What volume backups use of a full peer. */
export interface BackupContext extends DiskContext {
  clock: Clock
  client: Client
  events: EventSink
  peers: Peers
  /** All members of the cluster. `peers` leaves out the edge nodes. */
  nodes(): readonly Peer[]
  /** Whether a restored cluster waits for this former member to return. */
  isAwaited(node: string): boolean
  liveKeyring: LiveKeyring
  records: Records
  sessions: Sessions
  snapshots: SnapshotFeed
  runTransfer: RunTransfer
  /** Whether the hours of a site, by default this node's, allow a scheduled backup to start. */
  isInHours(site?: string): boolean
  replicatedData: ReplicatedData
  /** Of the whole cluster. */
  volumes(): LocalVolume[]
  settings(): VolumeSettings
}

export interface EngineParts extends BackupContext {
  restic: Restic
  stores: Stores
  /** Of this node or an edge node. Throws for any other node. */
  disks: { of(node: string): Disk }
}

export function timingOf({ snapshots, clock }: BackupContext): Timing {
  const { newest, everyMs } = snapshots.status() ?? {}
  const snapshotMs = Date.parse(newest?.taken ?? '') || 0
  return { snapshotMs, everyMs, nowMs: clock.nowMs(), uptimeMs: performance.now() }
}

export function isHere(context: BackupContext, volume: LocalVolume): boolean {
  return (
    volume.node === context.nodeName &&
    (volume.replicated !== undefined || volume.isBindMount || isOwnFolder(context, volume))
  )
}

/** Whether a volume of this node has its data. */
export function hasData({ replicatedData }: BackupContext, { name, path, replicated }: LocalVolume): boolean {
  return replicated ? replicated.isPopulated && !replicatedData.lacksImage(name) : existsSync(path)
}
