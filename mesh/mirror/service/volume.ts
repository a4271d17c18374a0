/** What the two roles of an open volume have in common. */
import { MirrorError } from '../error.ts'
import type { Problem, Route, VolumeRequests, VolumeStatus } from './control.ts'
import type { OpenFiles } from './disk-file.ts'
import { closeFuse, type FuseState } from './fuse.ts'
import { hostId } from './socket.ts'

export type Peer = Route & { key: string }

/** What an upgrade passes to the next release, which must be able to read it. */
export interface SavedVolume {
  parameters: VolumeRequests['openStandby'] | VolumeRequests['openPrimary']
  status: VolumeStatus
  peer?: Peer | undefined
  fuse?: FuseState | undefined
}

export interface Volume {
  readonly status: VolumeStatus
  /** Ends the connection, and forgets the peer. */
  disconnect(): void
  /** Before `suspend`: lets running requests end, and makes the next resync trivial. May never resolve. */
  settle(): Promise<void>
  /** Like `close`, but leaves the FUSE file's requests waiting. */
  suspend(): Promise<SavedVolume>
  /** Fails the FUSE file's requests at once. Resolves when the files can be opened again. */
  close(): Promise<void>
}

export const problemOf = (error: MirrorError | undefined): Problem | undefined =>
  error && { code: error.code, message: error.message }

/** Any other error comes from a file. */
export const asMirrorError = (error: unknown): MirrorError =>
  error instanceof MirrorError ? error : new MirrorError('disk-failed', (error as Error).message)

/** Drops unknown fields, and rejects invalid ones. */
export function peerOf({ local, remote, port, key }: Peer): Peer {
  if (!/^[0-9a-f]{64}$/i.test(key)) throw new MirrorError('invalid-request', 'the key must be 32 bytes in hex')
  if (!Number.isInteger(port) || port < 1 || port > 65535 || hostId(local).length !== hostId(remote).length)
    throw new MirrorError('invalid-request', `there can be no connection from ${local} to port ${port} of ${remote}`)
  return { local, remote, port, key }
}

export const routeOf = (peer: Peer | undefined): Route | undefined =>
  peer && { local: peer.local, remote: peer.remote, port: peer.port }

/** The status to save, after the core has closed. A sync that failed meanwhile has lost writes, as at any other time. */
export function statusAfterClosing(before: VolumeStatus, { image, metadata }: OpenFiles): VolumeStatus {
  const error = image.syncError ?? metadata.syncError
  return { ...before, stopReason: before.stopReason ?? problemOf(error && asMirrorError(error)) }
}

/** A volume whose disk failed before or during an upgrade. It must not be opened again, so its requests wait for `close`. */
export class StoppedVolume implements Volume {
  readonly #saved: SavedVolume

  constructor(saved: SavedVolume, stopReason: Problem) {
    const { role, header } = saved.status
    const status: VolumeStatus = { role, header, link: 'absent', isServing: false, isDiskFull: false, stopReason }
    this.#saved = { ...saved, status, peer: undefined }
  }

  get status(): VolumeStatus {
    return this.#saved.status
  }

  disconnect(): void {}

  async settle(): Promise<void> {}

  async suspend(): Promise<SavedVolume> {
    return this.#saved
  }

  async close(): Promise<void> {
    if (this.#saved.fuse) closeFuse(this.#saved.fuse)
    this.#saved.fuse = undefined
  }
}
