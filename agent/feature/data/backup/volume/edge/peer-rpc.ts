/** What a full peer and an edge node say to each other about backups. Edge nodes are upgraded last: fields are only added. */
import { send, TunnelReader } from '../../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import { PeerCall } from '../../../../../framework/peer-rpc.ts'
import type { ByteRange } from '../../destination/destination.ts'
import type { Captured, CaptureJob } from '../capture/capture.ts'
import type { Installed, InstallJob } from '../disk/disk.ts'
import { JobCall } from '../job/peer-rpc.ts'
import type { Progress } from '../model/backup.ts'
import { collect } from '../restic/files.ts'
import { chunksOf } from '../store/peer-rpc.ts'

export const hasFolderCall = new PeerCall<Pick<CaptureJob, 'name' | 'path'>, boolean>('volume-edge-folder', 60_000)

export type EdgeWork = { capture: CaptureJob; rate?: number } | { install: InstallJob }

/** The session and the password are valid for one repository, until the job ends. */
export type EdgeRequest = EdgeWork & {
  session: string
  password: string
  /** The peer's time, with which the backup is dated. */
  nowMs: number
}

/** An item without a field is a heartbeat. */
export interface EdgeUpdate {
  progress?: Progress
  result?: Captured | Installed
  /** With `cause`, restic itself has failed. */
  error?: { message: string; cause?: string }
}

export const edgeJob = new JobCall<EdgeRequest, EdgeUpdate>('volume-edge-job')

/**
 * The only purpose of backups that an edge node may open. The metadata has `session` and a `SessionRequest` as JSON in
 * `request`. The stream is the content of a write, and then the response.
 */
export const sessionPurpose = 'volume-edge-session'

export interface SessionRequest {
  action: 'list' | 'size' | 'read' | 'write' | 'remove' | 'approve'
  /** A type of files, a file, or the path of the folder to approve. */
  name: string
  range?: ByteRange
}

export async function askSession(
  tunnels: Tunnels,
  { peer, session }: { peer: string; session: string },
  request: SessionRequest,
  content?: AsyncIterable<Uint8Array>,
): Promise<Buffer> {
  const metadata = { session, request: JSON.stringify(request) }
  const tunnel = await tunnels.open(peer, { purpose: sessionPurpose, metadata })
  const reader = new TunnelReader(tunnel)
  try {
    for await (const chunk of content ?? []) await send(tunnel, chunk)
    tunnel.end(null)
    // The peer may have to pass the file on over a thin line before it responds.
    return await collect(chunksOf(reader, 2 * 3600_000))
  } finally {
    tunnel.destroy()
  }
}
