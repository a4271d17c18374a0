/**
 * Runs the real primary and standby under a file system, two agents with stale views, and faults. Each run alternates
 * between a storm of faults and a calm in which everything must finish. Throws if an invariant is broken.
 */
import type { Random } from '../../../test/random/random.ts'
import type { MirrorErrorCode } from '../error.ts'
import { regionCount } from '../geometry.ts'
import { layoutOf } from '../header.ts'
import { Primary } from '../primary.ts'
import type { NewImage } from '../replica.ts'
import { Standby } from '../standby.ts'
import type { SimulatedDisk } from './disk.ts'
import * as exercises from './exercises.ts'
import { Invariants, type Volume } from './invariants.ts'
import { Promises } from './promises.ts'
import { connect, durableHeader, durableImage, geometry, limits, newDisk, Scheduler, Server } from './server.ts'

/** The file system on one opened primary. */
interface Mount {
  primary: Primary
  epoch: number
  /** Undefined until the first read has returned. */
  promises?: Promises
  /** What the next mount found. This one may go on, but can confirm nothing else. */
  successor?: Uint8Array
  runningRequests: number
  isGrowing?: boolean
}

const maxRunningRequests = 5
/** The only reasons for which a request may fail. */
const stops: MirrorErrorCode[] = ['closed', 'disk-failed']
const closeReasons: MirrorErrorCode[] = [...stops, 'disconnected', 'disk-full', 'old-epoch', 'too-small', 'unpaired']

export class Simulation {
  /** How often each interesting thing has happened, to show that the runs reach it. */
  readonly counts: Record<string, number>
  readonly #scheduler: Scheduler
  readonly #random: Random
  readonly #servers: [Server, Server]
  /** All versions so far. An agent may act on any of them. */
  readonly #volumes: Volume[]
  readonly #mounts = new Map<Server, Mount>()
  /** All mounts whose data has counted, oldest first. */
  readonly #lineage: Mount[] = []
  readonly #everMounted: Promises[] = []
  /** Servers that are opening or closing their files. */
  readonly #busy = new Set<Server>()
  readonly #invariants = new Invariants()
  /** A third server's disk, which may take the standby's place. */
  #spare: SimulatedDisk
  /** These agents hear nothing, and keep acting on an old view. */
  readonly #oldViews = new Map<Server, Volume>()
  #nextValue = 0
  #violation: unknown

  constructor(seed: number, counts: Record<string, number> = {}) {
    this.counts = counts
    const scheduler = new Scheduler(seed)
    this.#scheduler = scheduler
    this.#random = scheduler.random
    const isAlone = this.#random.chance(0.5)
    const first = new Server(scheduler, this.#usedDisk({ isConsistent: true, isAlone }))
    this.#servers = [first, new Server(scheduler, this.#standbyDisk())]
    this.#spare = this.#standbyDisk()
    this.#volumes = [
      {
        primary: first,
        disk: first.disk,
        epoch: 1,
        firstEpoch: 1,
        isStandbyCurrent: false,
        outdatedCount: isAlone ? 0 : 1,
        sizeBytes: geometry.sizeBytes,
      },
    ]
  }

  run(): void {
    for (let round = 0; round < 6; round++) {
      this.#storm()
      const mount = this.#calm()
      if (this.#random.chance(0.5)) this.#exercise(mount)
    }
  }

  get #volume(): Volume {
    return this.#volumes.at(-1)!
  }

  #other(server: Server): Server {
    return this.#servers[server === this.#servers[0] ? 1 : 0]
  }

  /** The file has old data, also beyond the volume's end. */
  #usedDisk(image: Partial<NewImage>): SimulatedDisk {
    const disk = newDisk(this.#scheduler, image)
    disk.image.enlarge(this.#random.pick([0, 80]))
    for (let count = 0; count < 5; count++)
      disk.image.overwrite(this.#random.below(disk.image.cache.length), this.#values(1))
    return disk
  }

  #standbyDisk(): SimulatedDisk {
    const sizeBytes = this.#random.pick([50, geometry.sizeBytes, 75])
    return this.#usedDisk({ geometry: { ...geometry, sizeBytes }, isOutdated: this.#random.chance(0.5) })
  }

  #values(length: number): Uint8Array {
    return Uint8Array.from({ length }, () => (this.#nextValue++ % 255) + 1)
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1
  }

  #record(changes: Partial<Volume>): void {
    this.#volumes.push({ ...this.#volume, ...changes })
  }

  /** Each storm has its own mix of events, because a rare fault often needs the absence of the common ones. */
  #storm(): void {
    const random = this.#random
    const some = (weight: number): number => weight * random.pick([0, 0, 1, 3])
    const events: [weight: number, event: (server: Server) => void][] = [
      [random.pick([10, 30, 60]), (server) => this.#request(server)],
      [20, (server) => this.#reconcile(server, this.#oldViews.get(server) ?? this.#volume)],
      [some(2), (server) => this.#reconcile(server, random.pick(this.#volumes.slice(-4)))],
      [some(5), (server) => server.primary?.sweep()],
      [some(3), (server) => this.#checkRegion(server)],
      [some(0.5), () => this.#outdate()],
      [some(0.5), () => this.#failOver()],
      [some(0.1), () => this.#replaceStandby()],
      [some(0.3), () => this.#advanceEpoch()],
      [some(0.3), () => this.#enlarge()],
      [some(1), ({ standby }) => standby && this.#watch(standby.leave(), stops, () => {})],
      [some(0.3), (server) => this.#settleAndDisconnect(server)],
      [some(0.3), (server) => this.#restartWithOldView(server)],
      [some(0.3), (server) => this.#connect(server)],
      [some(0.7), (server) => this.#cutLinks(server)],
      [some(0.3), (server) => this.#crash([server], 'killProcess')],
      [some(0.3), (server) => this.#crash([server], 'cutPower')],
      [some(0.1), () => this.#crash(this.#servers, 'cutPower')],
      [some(0.5), (server) => this.#toggleFull(server)],
      [some(2), (server) => this.#togglePause(random.pick([server, ...server.ends]))],
      [100, () => this.#advance()],
    ]
    for (const server of this.#servers) server.errorRate = random.pick([0, 0, 0, 0.003, 0.02])
    const urn = events.flatMap(([weight, event]) => new Array<typeof event>(Math.round(weight * 10)).fill(event))
    for (let step = 0; step < 500; step++) random.pick(urn)(random.pick(this.#servers))
  }

  #advance(): void {
    for (let steps = this.#random.below(6); steps > 0 && this.#scheduler.step(); steps--) this.#assertSafe()
  }

  #settle(): void {
    this.#scheduler.settle(() => this.#assertSafe())
    this.#assertSafe()
  }

  /** The agents cannot outdate the standby any more, so a mirror must also resume without a quorum. */
  #calm(): Mount {
    this.#oldViews.clear()
    this.#scheduler.paused.clear()
    for (const server of this.#servers) {
      server.errorRate = 0
      server.disk.image.isFull = false
    }
    for (let round = 0; round < 12; round++) {
      for (const server of this.#servers) this.#reconcile(server, this.#volume)
      this.#settle()
    }
    const { primary: server, isStandbyCurrent, epoch, sizeBytes } = this.#volume
    const mount = this.#mounts.get(server)
    if (!isStandbyCurrent || mount?.primary.status.standby !== 'in-sync') throw new Error('the mirror does not recover')
    for (const code of this.#servers.flatMap(({ closeCodes }) => [...closeCodes]))
      if (!closeReasons.includes(code)) throw new Error(`a link was closed with the code ${code}`)
    if (this.#other(server).standby?.status.link !== 'in-sync') throw new Error('the standby has a wrong status')
    if (mount.runningRequests > 0) throw new Error('a request never finishes')

    for (let round = 0; round < 3; round++) {
      mount.primary.sweep()
      this.#settle()
    }
    for (const { disk } of this.#servers) {
      if (Buffer.compare(durableImage(disk), mount.promises!.latest) !== 0) throw new Error('the images differ')
      const header = durableHeader(disk)!
      if (header.epoch !== epoch || header.geometry.sizeBytes !== sizeBytes || header.isOutdated || header.isAlone)
        throw new Error('a header is not up to date')
      const { intents } = layoutOf(geometry)
      if (disk.metadata.durable.subarray(intents, intents + 2).some(Boolean)) throw new Error('write intents remain')
    }
    return mount
  }

  #exercise(mount: Mount): void {
    const [name, exercise] = this.#random.pick(Object.entries(exercises))
    const server = this.#volume.primary
    exercise({
      random: this.#random,
      primary: mount.primary,
      servers: { primary: server, standby: this.#other(server) },
      promises: mount.promises!,
      startRequests: () => {
        for (let count = 0; count < 3; count++) this.#request(server)
      },
      finish: <T>(what: string, promise: Promise<T>): T => {
        const results: T[] = []
        this.#watch(promise, [], (result) => results.push(result))
        // Damage breaks the invariants until it is repaired.
        if (exercise === exercises.damage) this.#scheduler.settle()
        else this.#settle()
        if (results.length === 0) throw this.#violation ?? new Error(`${what} never finishes`)
        return results[0]!
      },
    })
    this.#count(`exercises: ${name}`)
  }

  /** Nothing is damaged during a storm, so only a read error can lead to a repair. */
  #checkRegion({ primary }: Server): void {
    if (!primary) return
    const hasErrors = this.#servers.some(({ errorRate }) => errorRate > 0)
    const checking = primary.check(this.#random.below(regionCount(primary.status.header.geometry)))
    this.#watch(checking, [...stops, 'disconnected', 'disk-full'], (verdict) => {
      if (verdict === 'equal') this.#count('checks')
      else if (verdict !== 'busy' && !hasErrors) throw new Error(`a check of intact images says ${verdict}`)
    })
  }

  #assertSafe(): void {
    if (this.#violation) throw this.#violation
    const promises = this.#lineage.at(-1)?.promises
    for (const server of this.#servers) this.#invariants.assert(server, this.#volume, promises)
  }

  /** A person may promote an outdated image by force, if it calls itself consistent. */
  #checkForcedPromotion({ disk }: Server): void {
    const header = durableHeader(disk)
    if (!header) throw new Error('both copies of the header are damaged')
    if (!header.isConsistent) this.#count('crashes of an inconsistent image')
    else if (this.#lineage.length > 0 && !this.#everMounted.some((promises) => promises.couldLeave(durableImage(disk))))
      throw new Error('an image calls itself consistent, but mixes different times')
  }

  /** Failures with one of these codes are expected. */
  #watch<T>(promise: Promise<T>, codes: string[], onSuccess: (result: T) => void, onEnd?: () => void): void {
    promise
      .then(onSuccess, (error) => {
        if (!codes.includes(error?.code)) throw error
      })
      .then(onEnd, (error) => {
        this.#violation ??= error ?? new Error('a request failed without a reason')
      })
  }

  /** One step of a server's agent. */
  #reconcile(server: Server, view: Volume): void {
    if (this.#busy.has(server)) return
    const mount = this.#mounts.get(server)
    const isPrimary = view.disk === server.disk
    server.disk.image.enlarge(view.sizeBytes)
    // Only another primary's epoch stops a primary. Stale views are otherwise passed on blindly.
    if (mount && (mount.primary.status.stopReason || view.firstEpoch > mount.epoch)) this.#close(server)
    else if (mount) {
      const { standby, outdatedCount, header } = mount.primary.status
      if (view.epoch !== header.epoch) this.#watch(mount.primary.advanceEpoch(view.epoch), stops, () => {})
      this.#grow(mount, view.sizeBytes)
      if (!view.isStandbyCurrent)
        this.#watch(mount.primary.continueAlone({ epoch: view.epoch, count: view.outdatedCount }), stops, () => {})
      mount.primary.retry()
      if (standby === 'absent') this.#connect(server)
      if (standby === 'in-sync' && !view.isStandbyCurrent)
        this.#scheduler.add(this, () => this.#makeCurrent(header.epoch, outdatedCount))
    } else if (server.standby) {
      if (isPrimary) this.#close(server)
    } else if (isPrimary) this.#openPrimary(server, view.epoch)
    else this.#openStandby(server)
  }

  /** The file system takes the new space as soon as `grow` has completed. */
  #grow(mount: Mount, sizeBytes: number): void {
    const { primary, promises } = mount
    if (!promises || mount.isGrowing || sizeBytes <= promises.sizeBytes) return
    mount.isGrowing = true
    const image = new Uint8Array(sizeBytes)
    const growing = primary.grow(sizeBytes).then(() => primary.read(0, image))
    const onSuccess = (): void => {
      promises.grow(image)
      this.#count('grown file systems')
    }
    this.#watch(growing, stops, onSuccess, () => {
      mount.isGrowing = false
    })
  }

  #whileBusy<T>(server: Server, promise: Promise<T>, codes: string[], onSuccess: (result: T) => void): void {
    this.#busy.add(server)
    this.#watch(promise, codes, onSuccess, () => this.#busy.delete(server))
  }

  #close(server: Server): void {
    const closing = (server.primary ?? server.standby)!.close()
    server.primary = undefined
    server.standby = undefined
    this.#mounts.delete(server)
    this.#whileBusy(server, closing, [], () => {})
  }

  #openStandby(server: Server): void {
    this.#whileBusy(server, Standby.open(server.files()), ['EIO'], (standby) => {
      server.standby = standby
      void standby.stopped.then(({ code }) => {
        if (code === 'disk-failed') this.#count('disk errors of a standby')
        server.later(() => server.standby === standby && this.#close(server))
      })
    })
  }

  #openPrimary(server: Server, epoch: number): void {
    const refusals = ['EIO', 'disk-failed', 'old-epoch', 'inconsistent', 'outdated']
    const opening = Primary.open(server.files(), epoch, { limits })
    opening.catch(({ code }) => {
      if (['inconsistent', 'outdated'].includes(code) && epoch === this.#volume.epoch) this.#handBack()
    })
    this.#whileBusy(server, opening, refusals, (primary) => {
      const mount: Mount = { primary, epoch, runningRequests: 1 }
      server.primary = primary
      this.#mounts.set(server, mount)
      const image = new Uint8Array(primary.status.header.geometry.sizeBytes)
      this.#watch(primary.read(0, image), stops, () => this.#mounted(mount, image))
    })
  }

  #mounted(mount: Mount, image: Uint8Array): void {
    mount.runningRequests--
    mount.promises = new Promises(image)
    this.#everMounted.push(mount.promises)
    const previous = this.#lineage.at(-1)
    if (previous && previous.epoch > mount.epoch) {
      // The end of its resync was still in flight when its standby was promoted.
      mount.successor = image
      return
    }
    previous?.promises?.assertImage('a new mount', image)
    if (previous) previous.successor = image
    if (previous && previous.epoch < mount.epoch) this.#count('mounts after a promotion')
    this.#lineage.push(mount)
  }

  #request(server: Server): void {
    const mount = this.#mounts.get(server)
    if (!mount?.promises || mount.runningRequests >= maxRunningRequests) return
    const { primary, promises } = mount
    const random = this.#random
    const run = (request: Promise<void>, onSuccess: () => void): void => {
      mount.runningRequests++
      if (primary.status.standby === 'resyncing') this.#count('requests during a resync')
      if (mount.successor) this.#count('requests to a deposed primary')
      this.#watch(request, stops, onSuccess, () => mount.runningRequests--)
    }
    if (random.chance(0.3)) {
      const completeFlush = promises.beginFlush()
      run(primary.flush(), () => {
        this.#count('flushes')
        completeFlush()
        if (mount.successor) promises.assertImage("a deposed primary's successor", mount.successor)
      })
      return
    }
    const offset = random.below(promises.sizeBytes)
    const length = Math.min(random.pick([1, 2, 3, 9]), promises.sizeBytes - offset)
    if (promises.isBusy(offset, length)) return
    const isDiscard = random.chance(0.25)
    const bytes = isDiscard ? new Uint8Array(length) : this.#values(length)
    const completeWrite = promises.beginWrite(offset, bytes)
    run(isDiscard ? primary.discard(offset, length) : primary.write(offset, bytes), () => {
      completeWrite()
      // The shell reuses its buffer.
      bytes.fill(0)
    })
  }

  #connect(server: Server): void {
    if (server.primary && this.#other(server).standby) connect(server, this.#other(server))
  }

  #makeCurrent(epoch: number, outdatedCount: number): void {
    const volume = this.#volume
    if (!volume.isStandbyCurrent && volume.epoch === epoch && volume.outdatedCount === outdatedCount)
      this.#record({ isStandbyCurrent: true })
  }

  #outdate(): void {
    this.#record({ isStandbyCurrent: false, outdatedCount: this.#volume.outdatedCount + 1 })
  }

  /** The old primary may be running, and learns of this late. It is recorded as outdated or stays current. */
  #failOver(): void {
    const { primary, epoch, isStandbyCurrent } = this.#volume
    if (!isStandbyCurrent) return
    if (this.#random.chance(0.5)) this.#oldViews.set(primary, this.#volume)
    const staysCurrent = this.#random.chance(0.5)
    this.#record({
      primary: this.#other(primary),
      disk: this.#other(primary).disk,
      epoch: epoch + 1,
      firstEpoch: epoch + 1,
      isStandbyCurrent: staysCurrent,
      outdatedCount: staysCurrent ? 0 : 1,
    })
  }

  /** The recorded primary has refused its role, because it had left. The previous primary may still be running. */
  #handBack(): void {
    const { disk: refusing, epoch } = this.#volume
    if (!durableHeader(refusing)!.isOutdated) this.#violation ??= new Error('a current standby cannot be promoted')
    const { primary, disk, firstEpoch } = this.#volumes.findLast(({ disk }) => disk !== refusing)!
    this.#record({ primary, disk, firstEpoch, epoch: epoch + 1, isStandbyCurrent: false, outdatedCount: 1 })
    this.#count('refused promotions')
  }

  #advanceEpoch(): void {
    const { epoch, isStandbyCurrent } = this.#volume
    this.#record({ epoch: epoch + 1, outdatedCount: isStandbyCurrent ? 0 : 1 })
  }

  #enlarge(): void {
    this.#record({ sizeBytes: Math.min(geometry.maxSizeBytes, this.#volume.sizeBytes + this.#random.integer(1, 9)) })
  }

  #settleAndDisconnect(server: Server): void {
    const settling = (server.primary ?? server.standby)?.settle()
    if (settling) this.#watch(settling, stops, () => server.later(() => this.#cutLinks(server)))
  }

  /** The spare is new, or was a part of this mirror before. The standby's image stays until a promotion has succeeded. */
  #replaceStandby(): void {
    const { epoch, isOutdated } = durableHeader(this.#volume.disk)!
    if (epoch < this.#volume.firstEpoch || isOutdated) return
    const server = this.#other(this.#volume.primary)
    this.#outdate()
    this.#crash([server], 'killProcess')
    ;[server.disk, this.#spare] = [this.#spare, server.disk]
    this.#count('replaced standbys')
  }

  #restartWithOldView(server: Server): void {
    this.#crash([server], 'killProcess')
    this.#oldViews.set(server, this.#volumes.findLast(({ epoch }) => epoch < this.#volume.epoch) ?? this.#volume)
  }

  #cutLinks(server: Server): void {
    for (const end of server.ends) for (const one of [end, end.other]) one.cut()
  }

  #crash(servers: Server[], how: 'killProcess' | 'cutPower'): void {
    for (const server of servers) {
      server[how]()
      this.#mounts.delete(server)
      this.#busy.delete(server)
      this.#checkForcedPromotion(server)
    }
  }

  #toggleFull({ disk, primary }: Server): void {
    if (primary?.status.isDiskFull) this.#count('writes that waited for space')
    disk.image.isFull = !disk.image.isFull
  }

  /** A slow disk or connection. At most one is slow at a time. */
  #togglePause(owner: object): void {
    const { paused } = this.#scheduler
    if (paused.size > 0) paused.clear()
    else paused.add(owner)
  }
}
