/** Joins a `Standby` to its files and to the listener. */
import { MirrorError } from '../error.ts'
import type { Message } from '../message.ts'
import { Standby } from '../standby.ts'
import { free } from './buffers.ts'
import type { Channel } from './channel.ts'
import type { VolumeFiles, VolumeStatus } from './control.ts'
import { closeFiles, type OpenFiles, withFiles } from './disk-file.ts'
import { endsWithin } from './event-loop.ts'
import type { Admission, Listeners } from './listeners.ts'
import { type Peer, problemOf, routeOf, type SavedVolume, statusAfterClosing, type Volume } from './volume.ts'

const leaveWithinMs = 10_000

export class StandbyVolume implements Volume {
  readonly #name: string
  readonly #paths: VolumeFiles
  readonly #core: Standby
  readonly #files: OpenFiles
  readonly #listeners: Listeners
  readonly #onChange: () => void
  #link: { peer: Peer; admission: Admission } | undefined
  #channel: Channel | undefined
  #linkProblem: MirrorError | undefined
  #closing: Promise<void> | undefined

  private constructor(
    name: string,
    paths: VolumeFiles,
    opened: { core: Standby; files: OpenFiles; listeners: Listeners },
    onChange: () => void,
  ) {
    this.#name = name
    this.#paths = paths
    this.#core = opened.core
    this.#files = opened.files
    this.#listeners = opened.listeners
    this.#onChange = onChange
    // Each write has a frame of its own, and the core is done with it.
    opened.files.image.onWritten = free
    void this.#followCore()
  }

  /** With `saved`, it continues where `suspend` stopped. */
  static open(
    name: string,
    paths: VolumeFiles,
    listeners: Listeners,
    onChange: () => void,
    saved?: SavedVolume,
  ): Promise<StandbyVolume> {
    return withFiles(paths, async (files) => {
      files.image.keepsCache = saved !== undefined
      const volume = new StandbyVolume(name, paths, { core: await Standby.open(files), files, listeners }, onChange)
      if (saved?.peer) volume.accept(saved.peer)
      return volume
    })
  }

  get status(): VolumeStatus {
    const { header, link, resyncPercent, stopReason } = this.#core.status
    return {
      role: 'standby',
      header,
      link,
      route: routeOf(this.#link?.peer),
      linkProblem: problemOf(this.#linkProblem),
      resyncPercent,
      isServing: false,
      isDiskFull: this.#linkProblem?.code === 'disk-full',
      stopReason: problemOf(stopReason),
    }
  }

  accept(peer: Peer): void {
    if (Bun.deepEquals(peer, this.#link?.peer)) return
    this.disconnect()
    const admission: Admission = {
      volume: this.#name,
      key: peer.key,
      route: routeOf(peer)!,
      admit: (channel, first) => this.#admit(channel, first),
    }
    try {
      this.#listeners.add(admission)
    } catch (error) {
      this.#linkProblem = new MirrorError('disconnected', `${(error as Error).message}; check which program uses it`)
      throw this.#linkProblem
    }
    this.#link = { peer, admission }
  }

  disconnect(why = 'the standby has disconnected'): void {
    if (this.#link) this.#listeners.delete(this.#link.admission)
    this.#link = undefined
    this.#channel?.close(new MirrorError('disconnected', why))
    this.#linkProblem = undefined
  }

  async leave(): Promise<void> {
    // The primary dials again at once, and a resync would clear the mark.
    if (this.#link) this.#listeners.delete(this.#link.admission)
    const leaving = this.#core.leave()
    await endsWithin(leaveWithinMs, leaving)
    this.disconnect()
    await leaving
  }

  settle(): Promise<void> {
    return this.#core.settle()
  }

  async suspend(): Promise<SavedVolume> {
    const [before, peer] = [this.status, this.#link?.peer]
    await this.close("the standby's mirror process is being upgraded")
    return { parameters: this.#paths, status: statusAfterClosing(before, this.#files), peer }
  }

  close(why = 'the standby was closed'): Promise<void> {
    this.disconnect(why)
    this.#closing ??= this.#core.close().then(() => closeFiles(this.#files))
    return this.#closing
  }

  #admit(channel: Channel, first: Message): void {
    this.#channel?.close(new MirrorError('disconnected', 'a new connection replaced this one'))
    this.#channel = channel
    const receiver = this.#core.accept({
      send: (message) => channel.send(message),
      // A stopped standby calls this before `accept` returns.
      close: (reason) => queueMicrotask(() => channel.close(reason)),
    })
    channel.onMessage = receiver.receive
    channel.onClose = (reason) => {
      this.#channel = undefined
      this.#linkProblem = reason
      receiver.close(reason)
      this.#onChange()
    }
    receiver.receive(first)
  }

  async #followCore(): Promise<void> {
    while (!this.#closing) {
      if (this.#core.status.link === 'in-sync') this.#linkProblem = undefined
      this.#onChange()
      await this.#core.nextChange()
    }
  }
}
