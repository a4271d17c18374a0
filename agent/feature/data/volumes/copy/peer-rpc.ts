/** The primary exchanges its state with a copy, sends one stream, and repeats that until the copy lacks nothing. */
import { within } from '../../../../../mesh/clock/deadline.ts'
import { TunnelReader } from '../../../../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { Lineage, Version } from '../decision/lineage.ts'
import type { StreamId } from '../image/image.ts'
import type { Freshness } from './lag.ts'

export interface Offer {
  volume: string
  lineage: Lineage
  freshness: Freshness
  /** The bases of the other copies. A copy keeps them, so that it can send incrementally after its promotion. */
  keep: string[]
  /** The primary also reports the checks that find no change, so silence does not mean that the volume is idle. */
  reportsIdle?: boolean
}

export interface SpooledPart extends StreamId {
  sizeBytes: number
  sha256: string
}

/** What a copy has on disk. */
export interface Inventory {
  /** Empty if the copy needs a full resend. */
  snapshots: string[]
  /** The versions from which it may be promoted, oldest first. */
  candidates: Version[]
  spooled?: SpooledPart
}

export interface StreamHeader extends StreamId {
  volume: string
  epoch: number
  /** Absent for a user's snapshot. */
  version?: Version
  /** The primary's usage, from which the copy decides whether a full stream needs a second image. */
  usedBytes: number
  /** Of a full stream: the users' snapshots that the primary has, and will send again. */
  userSnapshots?: string[]
  /** If set, the copy spools the stream, of which this many bytes are left out because it has them. */
  spoolFrom?: number
}

/** Long, because a node may read a large spool before it sends more. A broken link ends a tunnel sooner. */
export const stallMs = 15 * 60_000
export const stalled = (): Error => new Error(`the transfer made no progress for ${stallMs / 60_000} minutes`)

export const offerCall = new PeerCall<Offer, Inventory>('volume-copy-offer', stallMs)
/** Reports a check that found no change. Neither node writes to its disk for it. */
export const idleCall = new PeerCall<Pick<Offer, 'volume' | 'freshness'>, void>('volume-copy-idle', 15_000)
/** Asks the primary of an epoch for its lineage, and for an offer if the caller is a copy. */
export const announceCall = new PeerCall<{ volume: string; epoch: number }, Lineage>('volume-copy-announce', 15_000)
/** A `StreamHeader` as one line of JSON, then the image's stream. The copy ends its direction when it is on disk. */
export const streamPurpose = 'volume-copy-stream'

const maxHeaderBytes = 256 * 1024
const isSnapshotName = (name: string): boolean => /^(copy|user)-[\w.-]{1,250}$/.test(name)

export async function readStream(tunnel: Tunnel): Promise<{ header: StreamHeader; body: AsyncIterable<Uint8Array> }> {
  const reader = new TunnelReader(tunnel)
  const next = () => within(stallMs, reader.chunk(), stalled)
  let start = Buffer.alloc(0)
  while (!start.includes('\n')) {
    const chunk = await next()
    if (chunk === undefined || start.length > maxHeaderBytes) throw new Error('the stream has no header')
    start = Buffer.concat([start, chunk])
  }
  const end = start.indexOf('\n')
  const header: StreamHeader = JSON.parse(start.subarray(0, end).toString())
  if (!isSnapshotName(header.name)) throw new Error('the stream has an invalid snapshot name')
  async function* body() {
    for (let chunk: Buffer | undefined = start.subarray(end + 1); chunk; chunk = await next()) yield chunk
  }
  return { header, body: body() }
}
