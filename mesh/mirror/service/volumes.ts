/** The open volumes of this process, and the requests for them. */
import { KeyedMutex } from '../../concurrency/keyed-mutex.ts'
import { MirrorError } from '../error.ts'
import type { VolumeRequests, VolumeStatus } from './control.ts'
import type { VolumeCommand } from './control-protocol.ts'
import { defer, endsWithin } from './event-loop.ts'
import { Listeners } from './listeners.ts'
import { PrimaryVolume } from './primary-volume.ts'
import { StandbyVolume } from './standby-volume.ts'
import { asMirrorError, peerOf, problemOf, type SavedVolume, StoppedVolume, type Volume } from './volume.ts'

export interface SavedVolumes {
  volumes: Record<string, SavedVolume>
  listeners: Record<string, number>
}

const settleWithinMs = 2000
const suspendWithinMs = 5000

export class Volumes {
  /** Called when a volume's status has changed. A closed volume has none. */
  onStatus: (name: string, status: VolumeStatus | undefined) => void = () => {}
  /** As last passed to `onStatus`. */
  readonly statuses = new Map<string, VolumeStatus>()
  readonly #open = new Map<string, Volume>()
  readonly #listeners: Listeners
  /** Orders the requests for one volume. */
  readonly #turns = new KeyedMutex()
  /** The requests that have or await their turn. */
  readonly #starting = new Set<Promise<unknown>>()
  /** The volumes that are between `suspend` and the end of a failed upgrade. */
  readonly #suspended = new Set<string>()
  /** Resolves when an upgrade has failed. */
  #upgrade: Promise<void> | undefined

  constructor(inheritedListeners?: SavedVolumes['listeners']) {
    this.#listeners = new Listeners(inheritedListeners)
  }

  get isIdle(): boolean {
    return this.#open.size === 0 && this.#starting.size === 0 && this.#suspended.size === 0
  }

  async request(command: VolumeCommand): Promise<unknown> {
    const { volume } = command
    while (this.#upgrade) await this.#upgrade
    const starting = this.#turns.run(volume, () => this.#start(command))
    this.#starting.add(starting)
    try {
      const { completion } = await starting.finally(() => this.#starting.delete(starting))
      return await completion
    } finally {
      if (!this.#upgrade && this.#suspended.size === 0) this.#listeners.closeUnused()
      this.#publish(volume)
    }
  }

  /** Continues after an upgrade. */
  async resume(saved: SavedVolumes['volumes']): Promise<void> {
    const resumed = Object.entries(saved).map(([name, volume]) => {
      this.#suspended.add(name)
      this.statuses.set(name, { ...volume.status, link: 'absent', isServing: false })
      return this.#turns.run(name, () => this.#resume(name, volume))
    })
    await this.#listenAfter(resumed)
  }

  /** Suspends all volumes, and calls `exec`. If that fails or a disk does not respond, they continue and this rejects. */
  async upgrade(exec: (saved: SavedVolumes) => never): Promise<never> {
    if (this.#upgrade || this.#suspended.size > 0)
      throw new MirrorError('invalid-request', 'the previous upgrade has not ended; try again later')
    const ended = Promise.withResolvers<void>()
    this.#upgrade = ended.promise
    const saved: SavedVolumes['volumes'] = {}
    const resumptions: Promise<void>[] = []
    try {
      if (!(await endsWithin(suspendWithinMs, Promise.allSettled(this.#starting)))) throw slowDisk()
      await endsWithin(settleWithinMs, Promise.all([...this.#open.values()].map((volume) => volume.settle())))
      this.#listeners.pause()
      const suspensions = [...this.#open].map(([name, volume]) => {
        this.#suspended.add(name)
        const suspension = volume.suspend().then((state) => (saved[name] = state))
        resumptions.push(
          this.#turns.run(name, () => ended.promise.then(async () => this.#resume(name, await suspension))),
        )
        return suspension
      })
      if (!(await endsWithin(suspendWithinMs, Promise.all(suspensions)))) throw slowDisk()
      return exec({ volumes: saved, listeners: this.#listeners.descriptors })
    } finally {
      this.#upgrade = undefined
      ended.resolve()
      void this.#listenAfter(resumptions)
    }
  }

  /** What can wait for the other server, or for a disk that hangs, is a `completion`. It holds up no later request. */
  async #start({ name, volume, parameters }: VolumeCommand): Promise<{ completion?: Promise<unknown> }> {
    switch (name) {
      case 'openPrimary':
        if (this.#open.has(volume)) return { completion: this.#primary(volume).core.advanceEpoch(epochOf(parameters)) }
        epochOf(parameters)
        this.#open.set(volume, await PrimaryVolume.open(volume, parameters, this.#notifier(volume)))
        return {}
      case 'openStandby':
        if (this.#open.has(volume)) this.#standby(volume)
        else
          this.#open.set(volume, await StandbyVolume.open(volume, parameters, this.#listeners, this.#notifier(volume)))
        return {}
      case 'accept':
        this.#standby(volume).accept(peerOf(parameters))
        return {}
      case 'connect':
        this.#primary(volume).connect(peerOf(parameters))
        return {}
      case 'disconnect':
        this.#open.get(volume)?.disconnect()
        return {}
      case 'continueAlone':
        if (!Number.isInteger(parameters.count)) throw new MirrorError('invalid-request', 'the count is missing')
        return { completion: this.#primary(volume).core.continueAlone(parameters) }
      case 'leave':
        return { completion: this.#standby(volume).leave() }
      case 'grow':
        return { completion: this.#primary(volume).core.grow(parameters.sizeBytes) }
      case 'clearIntents':
        return { completion: this.#primary(volume).core.clearIntents() }
      case 'check':
        this.#primary(volume).check(parameters.fromRegion)
        return {}
      case 'describe':
      case 'takeSnapshot':
      case 'prepareSnapshot':
      case 'deleteSnapshot':
      case 'saveNotes':
      case 'readChanges':
      case 'applyChanges':
      case 'showSnapshot':
      case 'hideSnapshot': {
        const { snapshots } = this.#primary(volume)
        if (!snapshots) throw new MirrorError('invalid-request', `${volume} was opened without a snapshot store`)
        return { completion: snapshots[name](parameters as never) }
      }
      case 'close':
        await this.#open.get(volume)?.close()
        this.#open.delete(volume)
        return {}
      default:
        throw new MirrorError('invalid-request', `the mirror process does not know the request ${name}; upgrade it`)
    }
  }

  async #resume(name: string, saved: SavedVolume): Promise<void> {
    const { parameters, status } = saved
    const notify = this.#notifier(name)
    const reopen = (): Promise<Volume> =>
      'device' in parameters && status.role === 'primary'
        ? PrimaryVolume.open(name, parameters, notify, saved)
        : StandbyVolume.open(name, parameters, this.#listeners, notify, saved)
    const volume = status.stopReason
      ? new StoppedVolume(saved, status.stopReason)
      : await reopen().catch((error) => new StoppedVolume(saved, problemOf(asMirrorError(error))!))
    this.#open.set(name, volume)
    this.#suspended.delete(name)
    this.#publish(name)
  }

  /** Connections wait in the backlog until their volumes are back. One slow disk delays the others only for a moment. */
  async #listenAfter(resumptions: Promise<void>[]): Promise<void> {
    await endsWithin(settleWithinMs, Promise.all(resumptions))
    this.#listeners.start()
  }

  #primary(name: string): PrimaryVolume {
    const volume = this.#open.get(name)
    if (volume instanceof PrimaryVolume) return volume
    throw refusal(name, volume, 'primary')
  }

  #standby(name: string): StandbyVolume {
    const volume = this.#open.get(name)
    if (volume instanceof StandbyVolume) return volume
    throw refusal(name, volume, 'standby')
  }

  /** Waits for the present handler to finish, so that no status shows half of a change. */
  #notifier(name: string): () => void {
    return () => defer(() => this.#publish(name))
  }

  #publish(name: string): void {
    const status = this.#open.get(name)?.status
    // A core that is being closed calls itself stopped, which an agent would take for a failed disk.
    if (this.#suspended.has(name) || status?.stopReason?.code === 'closed') return
    if (Bun.deepEquals(status, this.statuses.get(name))) return
    if (status) this.statuses.set(name, status)
    else this.statuses.delete(name)
    this.onStatus(name, status)
  }
}

function epochOf({ epoch }: VolumeRequests['openPrimary']): number {
  if (Number.isInteger(epoch) && epoch >= 0) return epoch
  throw new MirrorError('invalid-request', `${epoch} is not an epoch`)
}

const slowDisk = (): MirrorError =>
  new MirrorError('invalid-request', "a volume's disk does not respond, so the upgrade has to wait; check the disks")

function refusal(name: string, volume: Volume | undefined, role: VolumeStatus['role']): MirrorError {
  if (!volume) return new MirrorError('closed', `${name} is not open; open it as a ${role} first`)
  const { stopReason, role: actual } = volume.status
  if (stopReason && actual === role) return new MirrorError(stopReason.code, stopReason.message)
  return new MirrorError('invalid-request', `${name} is open as a ${actual}; close it first`)
}
