/** Joins a `Primary` to its files, its FUSE file, its connection and its timers. */
import { MirrorError } from '../error.ts'
import { Primary } from '../primary.ts'
import { CommitPredictor } from './commit-predictor.ts'
import type { VolumeRequests, VolumeStatus } from './control.ts'
import { Dialer } from './dialer.ts'
import { closeFiles, type OpenFiles, withFiles } from './disk-file.ts'
import { after, sleep, type Timer } from './event-loop.ts'
import { type BlockDevice, FuseServer, type FuseState, mountFuse } from './fuse.ts'
import { PacedCheck, sweepEveryMs } from './paced-check.ts'
import { type Peer, problemOf, routeOf, type SavedVolume, statusAfterClosing, type Volume } from './volume.ts'
import { VolumeSnapshots } from './volume-snapshots.ts'

type Parameters = VolumeRequests['openPrimary']

const retryEveryMs = 1000
/** The core signals every commit, and its status scans a bitmap that grows with the volume. */
const followEveryMs = 20

export class PrimaryVolume implements Volume {
  readonly core: Primary
  readonly snapshots: VolumeSnapshots | undefined
  readonly #name: string
  readonly #parameters: Parameters
  readonly #files: OpenFiles
  readonly #fuse: FuseServer
  readonly #onChange: () => void
  #link: { peer: Peer; dialer: Dialer } | undefined
  #linkProblem: MirrorError | undefined
  #check: PacedCheck | undefined
  #sweepTimer: Timer | undefined
  #retryTimer: Timer | undefined
  #closing: Promise<void> | undefined

  private constructor(
    name: string,
    parameters: Parameters,
    opened: { core: Primary; files: OpenFiles; fuse: FuseState },
    onChange: () => void,
  ) {
    this.core = opened.core
    this.#name = name
    this.#parameters = parameters
    this.#files = opened.files
    this.#onChange = onChange
    this.snapshots = parameters.store ? new VolumeSnapshots(this.core) : undefined
    this.#fuse = new FuseServer(opened.fuse, this.#device())
    void this.#followCore()
  }

  /** With `saved`, it continues where `suspend` stopped. */
  static open(name: string, parameters: Parameters, onChange: () => void, saved?: SavedVolume): Promise<PrimaryVolume> {
    return withFiles(parameters, async (files) => {
      files.image.keepsCache = saved !== undefined
      const core = await Primary.open(files, parameters.epoch, { isForced: parameters.isForced })
      const fuse = saved?.fuse ?? mountFuse(parameters.device)
      const volume = new PrimaryVolume(name, parameters, { core, files, fuse }, onChange)
      if (saved?.peer) volume.connect(saved.peer)
      if (saved?.status.check) volume.#check = new PacedCheck(core, saved.status.check, onChange)
      return volume
    })
  }

  get status(): VolumeStatus {
    const { header, standby, resyncPercent, isServing, isDiskFull, stopReason } = this.core.status
    return {
      role: 'primary',
      header,
      link: standby,
      route: routeOf(this.#link?.peer),
      linkProblem: standby === 'in-sync' ? undefined : problemOf(this.#linkProblem),
      resyncPercent,
      isServing,
      isDiskFull,
      stopReason: problemOf(stopReason),
      check: this.#check && { ...this.#check.status },
    }
  }

  connect(peer: Peer): void {
    if (Bun.deepEquals(peer, this.#link?.peer)) return
    this.disconnect()
    const dialer = new Dialer(this.core, routeOf(peer)!, { volume: this.#name, key: peer.key }, (problem) => {
      this.#linkProblem = problem
      this.#onChange()
    })
    this.#link = { peer, dialer }
  }

  disconnect(why = 'the primary has disconnected'): void {
    this.#link?.dialer.stop(new MirrorError('disconnected', why))
    this.#link = undefined
    this.#linkProblem = undefined
  }

  /** Leaves a running check alone. */
  check(fromRegion: number): void {
    if (!Number.isInteger(fromRegion) || fromRegion < 0)
      throw new MirrorError('invalid-request', `there is no region ${fromRegion}`)
    if (this.#check?.isRunning) return
    const start = { nextRegion: fromRegion, repairedRegions: 0, damagedRegions: 0 }
    this.#check = new PacedCheck(this.core, start, this.#onChange)
  }

  async settle(): Promise<void> {
    const drained = this.#fuse.pause()
    if (this.core.status.standby !== 'in-sync') return
    await drained
    await this.core.settle()
  }

  async suspend(): Promise<SavedVolume> {
    const [before, peer, fuse] = [this.status, this.#link?.peer, this.#fuse.detach()]
    await this.#stop("the primary's mirror process is being upgraded")
    const parameters = { ...this.#parameters, epoch: this.core.status.header.epoch, isForced: false }
    return { parameters, status: statusAfterClosing(before, this.#files), peer, fuse }
  }

  close(): Promise<void> {
    this.#fuse.close()
    return this.#stop('the primary was closed')
  }

  #stop(why: string): Promise<void> {
    this.disconnect(why)
    this.snapshots?.close()
    this.#check?.cancel()
    this.#sweepTimer?.cancel()
    this.#retryTimer?.cancel()
    this.#closing ??= this.core.close().then(() => closeFiles(this.#files))
    return this.#closing
  }

  #device(): BlockDevice {
    const { core } = this
    const image = this.snapshots?.device ?? core
    const commits = new CommitPredictor()
    return {
      get sizeBytes() {
        return image.sizeBytes
      },
      canDiscard: this.snapshots !== undefined,
      read: (offset, into) => image.read(offset, into),
      write: async (offset, bytes) => {
        this.#sweepLater()
        await image.write(offset, bytes)
        // The syncs then run while the reply and the flush travel through the kernel.
        if (commits.wrote()) core.startSync()
      },
      discard: (offset, length) => {
        this.#sweepLater()
        return image.discard(offset, length)
      },
      touch: async () => this.snapshots?.takePrepared(),
      flush: () => {
        commits.flushed()
        return core.flush()
      },
    }
  }

  async #followCore(): Promise<void> {
    while (!this.#closing) {
      const { standby, isDiskFull, needsSweep } = this.core.status
      if (standby === 'in-sync') this.#linkProblem = undefined
      if (needsSweep) this.#sweepLater()
      if (isDiskFull)
        this.#retryTimer ??= after(retryEveryMs, () => {
          this.#retryTimer = undefined
          this.core.retry()
        })
      this.#onChange()
      await this.core.nextChange()
      await sleep(followEveryMs)
    }
  }

  #sweepLater(): void {
    this.#sweepTimer ??= after(sweepEveryMs, () => {
      this.#sweepTimer = undefined
      this.core.sweep()
      if (this.core.status.needsSweep) this.#sweepLater()
    })
  }
}
