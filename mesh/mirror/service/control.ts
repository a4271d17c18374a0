/** What an agent may ask of its mirror process, and what it learns from it. */
import type { MirrorErrorCode } from '../error.ts'
import type { Header } from '../header.ts'
import type { StandbyPhase } from '../primary.ts'
import type { Window } from '../snapshots/changes.ts'
import type { Description, Point } from '../snapshots/snapshots.ts'

/** The paths of one volume's files on this server. */
export interface VolumeFiles {
  image: string
  metadata: string
  /** The snapshot store, which may be an empty file. With it the image is sparse, and without it the image stays fully allocated. */
  store?: string
}

/** A TCP connection between two mirror processes. The standby listens on `port`, which all its volumes share. */
export interface Route {
  local: string
  remote: string
  port: number
}

export interface Problem {
  code: MirrorErrorCode
  message: string
}

export interface CheckStatus {
  /** Equal to `regions` once the check has ended. */
  nextRegion: number
  regions: number
  repairedRegions: number
  /** Regions that differ or are damaged, and that the check could not repair. */
  damagedRegions: number
}

export interface VolumeStatus {
  role: 'primary' | 'standby'
  /** As on disk. */
  header: Header
  /** A standby never shows `finishing`. */
  link: StandbyPhase | 'absent'
  /** Of the last `connect` or `accept`, until `disconnect`. */
  route?: Route | undefined
  /** Why the last connection failed or ended. Absent while the images are in sync. */
  linkProblem?: Problem | undefined
  resyncPercent?: number | undefined
  /** False while a primary holds all requests. Always false on a standby. */
  isServing: boolean
  /** A write waits for space. The process retries it. */
  isDiskFull: boolean
  /** After a disk error, the volume does nothing more until it is closed. */
  stopReason?: Problem | undefined
  check?: CheckStatus | undefined
}

/** For a primary that has a snapshot store. They wait like reads and flushes. Only `applyChanges` is not durable at once. */
export interface SnapshotRequests {
  describe: object
  /** Of the present state, or a further name for the snapshot `sameAs`. Does nothing if the name is taken. */
  takeSnapshot: { name: string; sameAs?: string }
  /** The next `touch` of the FUSE file takes this snapshot. A program can so take it while the filesystem is frozen, without the agent. */
  prepareSnapshot: { name: string }
  deleteSnapshot: { name: string }
  /** Texts that are stored and mirrored with the snapshots. They are merged by key. */
  saveNotes: { notes: Record<string, string> }
  readChanges: { from: Point; to: Point; offset: number }
  /** Takes the `bytes` of one or more windows. No filesystem may have the image mounted. */
  applyChanges: { bytes: Uint8Array }
  /** Serves a snapshot as the read-only FUSE file `device`, until the volume is closed or the process is upgraded. */
  showSnapshot: { name: string; device: string }
  hideSnapshot: { device: string }
}

export type ResultOf<Name> = Name extends 'describe' ? Description : Name extends 'readChanges' ? Window : undefined

/** The parameters of each request. Every request names its volume, can be repeated, and rejects with a `MirrorError`. */
export interface VolumeRequests extends SnapshotRequests {
  /**
   * Opens the image as the primary, and serves it as the FUSE file `device`. On an open primary, it only raises the epoch.
   * Rejects while the volume is open as a standby. `isForced` accepts an outdated image.
   */
  openPrimary: VolumeFiles & { device: string; epoch: number; isForced?: boolean }
  /** Rejects while the volume is open as a primary. */
  openStandby: VolumeFiles
  /** Lets the primary that has this key connect. Replaces the previous key, and ends its connection. `key` is 32 bytes in hex. */
  accept: Route & { key: string }
  /** Connects to the standby, and again whenever the connection ends. Resolves without waiting for that. */
  connect: Route & { key: string }
  /** Ends the connection, and forgets the route and the key. */
  disconnect: object
  /** See `Primary.continueAlone`. */
  continueAlone: { epoch: number; count: number }
  /** The standby marks its image as outdated, so that its primary continues without a quorum. Then it disconnects. */
  leave: object
  /** Of a primary. Both image files must have this size already, or the standby's must get it before it connects. With a store, see `combinedBytes`. */
  grow: { sizeBytes: number }
  /** Of a primary before a handover, so that its successor has nothing to compare. */
  clearIntents: object
  /** Of a primary. Starts a paced check in the background, which pauses while the standby is not in sync. */
  check: { fromRegion: number }
  /** Held and later requests to the FUSE file fail with EIO. Resolves when the files can be opened again. */
  close: object
}

export interface ProcessStatus {
  /** As given at the start or at the last `upgrade`. */
  build: string
  pid: number
  /** The open volumes, by name. */
  volumes: Record<string, VolumeStatus>
}

/** A connection to the mirror process. The process keeps working without one. */
export interface MirrorControl {
  /** Has the effects of every request that has resolved. */
  readonly status: ProcessStatus
  /** Resolves when the connection ends, because the process has died or has been upgraded, or after `close`. */
  readonly ended: Promise<void>
  /** Called with a volume's name when its status has changed. */
  onChange: ((volume: string) => void) | undefined
  request<Name extends keyof VolumeRequests>(
    name: Name,
    volume: string,
    parameters: VolumeRequests[Name],
  ): Promise<ResultOf<Name>>
  /** The process runs this command in its own place, and keeps its volumes, FUSE descriptors and keys. Connect again afterwards. */
  upgrade(command: { executable: string; argv: string[] }): Promise<void>
  /** Ends the process if it has no open volume. Resolves to whether it did. */
  exitIfIdle(): Promise<boolean>
  close(): void
}
