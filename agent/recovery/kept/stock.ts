import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import { makePrivateDirectory, readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { Damaged } from '../../../mesh/log/codec/damaged.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Address } from '../destination/address.ts'
import type { Destination, StoredFile } from '../destination/destination.ts'
import { folderAt } from '../destination/folder.ts'
import { visit } from '../destination/visit.ts'
import { seal, unseal } from '../seal.ts'
import { type SnapshotSources, snapshotImage } from '../snapshot.ts'
import type { DestinationState, Holdings } from './holdings.ts'
import { clusterMark, type Kept, nameOf, snapshotsAmong, takenMsOf } from './name.ts'
import { surplus, upTo } from './plan.ts'
import { restoreOnTrial, type Trial } from './trial.ts'

export interface StockOptions extends SnapshotSources {
  /** This node's own; made with its first snapshot. */
  folder: string
  destinations: readonly Address[]
  credentialsFile?: string
  clock: Clock
  log: Logger
}

export interface Checked extends Trial {
  name: string
  /** The folder or destination that it was read from. */
  from: string
}

/** Snapshots leave this much of a disk to the log, without which the node stops. */
const reserveBytes = 500e6

/** The snapshots of one node: those in its own folder, and those in its destinations. */
export class Stock {
  readonly #options: StockOptions
  readonly #mark: string
  readonly #folder: Destination
  /** `{"format":1,"checkedMs":...}` */
  readonly #checkedFile: string
  /** As last seen, by address. */
  readonly #outside = new Map<string, DestinationState>()

  constructor(options: StockOptions) {
    this.#options = options
    this.#mark = clusterMark(options.keyring)
    this.#folder = folderAt(options.folder)
    this.#checkedFile = join(options.folder, `checked-${this.#mark}.json`)
    for (const { text } of options.destinations) this.#outside.set(text, { address: text, snapshots: [] })
  }

  async holdings(afresh = false): Promise<Holdings> {
    const { folder, place, destinations } = this.#options
    const own = snapshotsAmong(await this.#files(), this.#mark)
    const { bavail, bsize } = await statfs(existsSync(folder) ? folder : dirname(folder))
    return {
      node: place.nodeName,
      own,
      hasRoom: bavail * bsize > reserveBytes + 2 * (own[0]?.sizeBytes ?? 0),
      destinations: afresh
        ? await Promise.all(destinations.map((address) => this.#lookInto(address)))
        : [...this.#outside.values()],
      // A note that cannot be read costs one more trial.
      checkedMs: await readPrivateFile(this.#checkedFile)
        .then((text) => JSON.parse(text ?? '{}').checkedMs)
        .catch(() => undefined),
    }
  }

  /** Gives its name. Only with a majority: what a node that is cut off has may be old, and would pass for the newest. */
  async take(): Promise<string> {
    const { store, keyring, clock, folder } = this.#options
    if (!(await this.holdings()).hasRoom) throw new Error(`the disk of ${folder} is nearly full: make room`)
    await store.barrier()
    // Names go by the second, and other nodes may have fetched the file of this one.
    while (existsSync(join(folder, nameOf(this.#mark, clock.nowMs())))) await Bun.sleep(200)
    const name = nameOf(this.#mark, clock.nowMs())
    await makePrivateDirectory(folder)
    await this.#folder.write(name, seal(snapshotImage(this.#options, true), keyring))
    return name
  }

  read(name: string): AsyncIterable<Uint8Array> {
    if (takenMsOf(name, this.#mark) === undefined) throw new Error('that is no name of a snapshot of this cluster')
    return this.#folder.read(name)
  }

  /** Takes in another node's file, if it opens. */
  async receive(name: string, file: AsyncIterable<Uint8Array>): Promise<void> {
    await makePrivateDirectory(this.#options.folder)
    await this.#folder.write(name, this.#proven(name, file))
  }

  /** Removes from this node's folder what is too much, and those named. */
  async prune(keep: number, named: readonly string[]): Promise<void> {
    const names = surplus(await this.#files(), this.#mark, keep, this.#options.clock.nowMs())
    for (const name of [...names, ...named]) await this.#folder.remove(name)
  }

  /** Brings each destination up to date that is not known to have the newest. What fails is told in `holdings`. */
  async copyOut(keep: number): Promise<void> {
    const own = await this.#current()
    for (const address of this.#options.destinations) {
      const { snapshots, problem } = this.#outside.get(address.text)!
      if (problem === undefined && snapshots.some(({ name }) => name === own[0]?.name)) continue
      this.#outside.set(address.text, await this.#visit(address, (destination) => this.#fill(destination, own, keep)))
    }
  }

  /** Restores the newest on trial from this node's folder and from each destination that has it. Throws at the first that fails. */
  async check(): Promise<Checked[]> {
    const { folder, destinations, credentialsFile, clock } = this.#options
    const name = (await this.#current())[0]?.name
    if (name === undefined) throw new Error('this node holds no snapshot: skein snapshot list shows which do')
    const having = destinations.filter(({ text }) =>
      this.#outside.get(text)!.snapshots.some((kept) => kept.name === name),
    )
    const checked: Checked[] = []
    for (const address of [{ kind: 'folder', text: folder, path: folder } as const, ...having]) {
      const trial = await visit(address, credentialsFile, (from) =>
        restoreOnTrial(from.read(name), this.#options),
      ).catch((error: Error) => {
        const advice = error instanceof Damaged ? '; look at that disk, then run skein snapshot take' : ''
        throw new Error(`${name} in ${address.text}: ${error.message}${advice}`)
      })
      checked.push({ name, from: address.text, ...trial })
    }
    await writePrivateFile(this.#checkedFile, `${JSON.stringify({ format: 1, checkedMs: clock.nowMs() })}\n`)
    return checked
  }

  async #fill(destination: Destination, own: readonly Kept[], keep: number): Promise<void> {
    const nowMs = this.#options.clock.nowMs()
    const there = await destination.list()
    const tooOld = surplus([...there, ...own], this.#mark, keep, nowMs)
    for (const { name, sizeBytes } of own) {
      const isThere = there.some((file) => file.name === name && file.sizeBytes === sizeBytes)
      if (!isThere && !tooOld.includes(name)) await destination.write(name, this.#proven(name, this.#folder.read(name)))
    }
    // By what has arrived, not by what was sent.
    for (const name of surplus(await destination.list(), this.#mark, keep, nowMs)) await destination.remove(name)
  }

  /** Somebody waits for it. That it could not be written stays true when it can be read. */
  async #lookInto(address: Address): Promise<DestinationState> {
    const late = () => new Error('it has not answered in 35 s')
    const seen = await within(35_000, this.#visit(address), late).catch(({ message }) => ({ problem: message }))
    return { ...this.#outside.get(address.text)!, ...seen }
  }

  async #visit(address: Address, work?: (destination: Destination) => Promise<void>): Promise<DestinationState> {
    try {
      return await visit(address, this.#options.credentialsFile, async (destination) => {
        await work?.(destination)
        return { address: address.text, snapshots: snapshotsAmong(await destination.list(), this.#mark) }
      })
    } catch (error) {
      return { address: address.text, snapshots: [], problem: (error as Error).message }
    }
  }

  /** The file as it is; throws where it does not open, so that damage is never copied. */
  async *#proven(name: string, file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const seen: Uint8Array[] = []
    async function* noted() {
      for await (const chunk of file) {
        seen.push(chunk)
        yield chunk
      }
    }
    try {
      for await (const _ of unseal(noted(), this.#options.keyring)) yield* seen.splice(0)
    } catch (error) {
      throw error instanceof Damaged
        ? new Error(`the node's copy of ${name} is damaged: remove it, and look at its disk`)
        : error
    }
    yield* seen
  }

  async #current(): Promise<Kept[]> {
    return upTo(this.#options.clock.nowMs(), snapshotsAmong(await this.#files(), this.#mark))
  }

  async #files(): Promise<StoredFile[]> {
    return existsSync(this.#options.folder) ? this.#folder.list() : []
  }
}
