import { existsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { createPrivateDirectory, readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { Damaged } from '../../../../../mesh/log/codec/damaged.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { PaceFor } from '../../../../framework/bulk/bulk-transfers.ts'
import type { RunTransfer } from '../../../../framework/traffic-attribution.ts'
import { decryptSnapshot, encryptSnapshot } from '../archive/encryption.ts'
import { type SnapshotSources, snapshotImage } from '../archive/snapshot.ts'
import type { Address } from '../destination/address.ts'
import type { Destination, StoredFile } from '../destination/destination.ts'
import { folderAt } from '../destination/folder.ts'
import { withDestination } from '../destination/open.ts'
import {
  clusterFingerprint,
  clusterFingerprints,
  followsChange,
  nameOf,
  type StoredSnapshot,
  snapshotsAmong,
  takenMsOf,
} from './name.ts'
import type { DestinationState, SnapshotInventory } from './peer-rpc.ts'
import { abandoned, counted, surplus, upTo } from './plan.ts'
import { Pruner } from './pruner.ts'
import type { Schedule } from './settings.ts'
import { type TestRestore, testRestore } from './test-restore.ts'

export interface SnapshotRepositoryOptions extends SnapshotSources {
  /** This node's snapshot folder, which is created with its first snapshot. */
  folder: string
  credentialsFile?: string
  schedule?(): Schedule
  /** Wraps each visit to an SFTP or S3 server, so that its traffic is attributed. */
  runTransfer?: RunTransfer
  clock: Clock
  log: Logger
}

export interface CheckResult extends TestRestore {
  name: string
  /** The folder or destination that it was read from. */
  from: string
}

/** The schedule's `keep` as a quorum confirms it now; undefined without quorum. */
export type ConfirmedKeep = () => Promise<number | undefined>

/** Disk space that snapshots leave free for the log. The node stops if the log cannot be written. */
const reserveBytes = 500e6

/** The snapshots of one node: those in its own folder, and those in its destinations. */
export class SnapshotRepository {
  readonly #options: SnapshotRepositoryOptions
  readonly #folder: Destination
  /** `{"format":1,"checkedMs":...}` */
  readonly #checkedFile: string
  /** The cached state of each destination, by address. */
  readonly #outside = new Map<string, DestinationState>()
  /** By address: the lifecycle rule that was found at the last upload. */
  readonly expiring = new Map<string, string>()
  readonly #ownPruner: Pruner
  /** By address. */
  readonly #pruners = new Map<string, Pruner>()
  /** The snapshot taken after a restore. It replaces no other: the oldest may be the one that was just restored. */
  #extra: string | undefined
  #destinations: readonly Address[] = []

  constructor(options: SnapshotRepositoryOptions) {
    this.#options = options
    this.#folder = folderAt(options.folder)
    this.#checkedFile = join(options.folder, `checked-${this.#marks[0]}.json`)
    this.#ownPruner = new Pruner(options.folder, options.log)
  }

  /** Returns whether the list has changed. Work that has begun goes on with the old list. */
  setDestinations(destinations: readonly Address[]): boolean {
    const [before, after] = [this.#destinations, destinations].map((list) => list.map(({ text }) => text))
    this.#destinations = destinations
    for (const byAddress of [this.#outside, this.#pruners, this.expiring])
      for (const text of byAddress.keys()) if (!after!.includes(text)) byAddress.delete(text)
    return before!.join() !== after!.join()
  }

  async holdings(afresh = false): Promise<SnapshotInventory> {
    const { folder, assignment } = this.#options
    const own = snapshotsAmong(await this.#files(), this.#marks)
    const { bavail, bsize } = await statfs(existsSync(folder) ? folder : dirname(folder))
    return {
      node: assignment.nodeName,
      own,
      hasRoom: bavail * bsize > reserveBytes + 2 * (own[0]?.sizeBytes ?? 0),
      destinations: afresh
        ? await Promise.all(this.#destinations.map((address) => this.#lookInto(address)))
        : this.#destinations.map((address) => this.#stateOf(address)),
      readsSettings: true,
      // An unreadable file only causes another trial restore.
      checkedMs: await readPrivateFile(this.#checkedFile)
        .then((text) => JSON.parse(text ?? '{}').checkedMs)
        .catch(() => undefined),
    }
  }

  /**
   * Takes a snapshot and returns its name. Needs quorum, or an isolated node's stale state could pass for the newest.
   */
  async take({ isExtra = false, isAfterChange = false } = {}): Promise<string> {
    const { store, liveKeyring, clock, folder } = this.#options
    if (!(await this.holdings()).hasRoom) throw new Error(`the disk of ${folder} is nearly full: free some space`)
    await store.barrier()
    // Names have a resolution of one second. A file is never replaced, because other nodes may have fetched it.
    const keyring = liveKeyring.current
    const mark = clusterFingerprint(keyring)
    const isUsed = (isOfChange: boolean) => existsSync(join(folder, nameOf(mark, clock.nowMs(), isOfChange)))
    while (isUsed(false) || isUsed(true)) await Bun.sleep(200)
    const name = nameOf(mark, clock.nowMs(), isAfterChange)
    if (isExtra) this.#extra = name
    await this.#add(name, encryptSnapshot(snapshotImage(this.#options), keyring))
    return name
  }

  read(name: string): AsyncIterable<Uint8Array> {
    if (takenMsOf(name, this.#marks) === undefined) throw new Error('that is not the name of a backup of this cluster')
    return this.#folder.read(name)
  }

  /** Stores a snapshot from another node, if it can be decrypted. */
  async receive(name: string, file: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#add(name, this.#proven(name, file))
  }

  /** Allows this node's oldest snapshot to be pruned for a new one on other nodes, unless a pruning is already due. */
  async addedElsewhere(): Promise<void> {
    if (!this.#ownPruner.isDue) this.#ownPruner.added(await this.#current(), this.#everyMs)
  }

  /** Removes from this node's folder what new snapshots have replaced, if it exceeds `keep` or is `leftOver`. */
  async prune(confirmedKeep: ConfirmedKeep, leftOver: (keep: number) => string[]): Promise<void> {
    const files = await this.#files()
    for (const name of abandoned(files, this.#marks, this.#options.clock.nowMs())) await this.#folder.remove(name)
    const keep = this.#ownPruner.isDue ? await confirmedKeep() : undefined
    if (keep === undefined) return
    await this.#ownPruner.prune(this.#folder, [...new Set([...this.#surplus(files, keep), ...leftOver(keep)])], keep)
  }

  /** Removes everything that exceeds `keep`, here and in each destination. Failures are reported in `holdings`. */
  async pruneAll(keep: number, leftOver: readonly string[]): Promise<void> {
    const beyondKeep = (files: readonly StoredFile[]): string[] =>
      counted(this.#options.clock.nowMs(), snapshotsAmong(files, this.#marks))
        .slice(keep)
        .map(({ name }) => name)
    const names = new Set([...beyondKeep(await this.#files()), ...leftOver])
    await this.#ownPruner.remove(this.#folder, [...names], keep)
    for (const address of this.#destinations) {
      const pruner = this.#prunerOf(address)
      const prune = async (from: Destination) => pruner.remove(from, beyondKeep(await from.list()), keep)
      this.#outside.set(address.text, await this.#visit(address, prune))
    }
  }

  /**
   * Copies snapshots to each destination that is not known to have the newest. Failures are reported in `holdings`.
   * `keep` may be stale, so it only limits what is copied.
   */
  async copyOut(keep: number, confirmedKeep: ConfirmedKeep): Promise<void> {
    const own = await this.#current()
    for (const address of this.#destinations) {
      const { snapshots, problem } = this.#stateOf(address)
      const pruner = this.#prunerOf(address)
      const pruningKeep = async () => (pruner.isDue ? confirmedKeep() : undefined)
      const hasNewest = problem === undefined && snapshots.some(({ name }) => name === own[0]?.name)
      if (hasNewest && (await pruningKeep()) === undefined) continue
      const state = await this.#visit(address, async (destination) => {
        await this.#fill(destination, own, keep, pruner)
        const expiry = await destination.checkExpiry?.(own[0]?.name)
        if (expiry?.problem) this.expiring.set(address.text, expiry.problem)
        else this.expiring.delete(address.text)
        // Pruning goes by the files that the destination lists, not by those that were sent.
        const files = await destination.list()
        for (const name of abandoned(files, this.#marks, this.#options.clock.nowMs())) await destination.remove(name)
        const confirmed = await pruningKeep()
        if (confirmed !== undefined) await pruner.prune(destination, this.#surplus(files, confirmed), confirmed)
      })
      this.#outside.set(address.text, state)
    }
  }

  /**
   * Runs a trial restore of the newest snapshot from this node and each destination that has it. Throws at the first
   * failure.
   */
  async check(): Promise<CheckResult[]> {
    const { folder, clock } = this.#options
    const name = (await this.#current())[0]?.name
    if (name === undefined)
      throw new Error('this node holds no backup: skein backup list shows where backups are stored')
    const having = this.#destinations.filter((address) =>
      this.#stateOf(address).snapshots.some((kept) => kept.name === name),
    )
    const checked: CheckResult[] = []
    for (const address of [{ kind: 'folder', text: folder, path: folder } as const, ...having]) {
      const trial = await this.#withDestination(address, (from) => testRestore(from.read(name), this.#options)).catch(
        (error: Error) => {
          const advice = error instanceof Damaged ? '; check that disk, then run skein backup take' : ''
          throw new Error(`${name} in ${address.text}: ${error.message}${advice}`)
        },
      )
      checked.push({ name, from: address.text, ...trial })
    }
    await writePrivateFile(this.#checkedFile, `${JSON.stringify({ format: 1, checkedMs: clock.nowMs() })}\n`)
    return checked
  }

  #stateOf({ text }: Address): DestinationState {
    return this.#outside.get(text) ?? { address: text, snapshots: [] }
  }

  #prunerOf({ text }: Address): Pruner {
    if (!this.#pruners.has(text)) this.#pruners.set(text, new Pruner(text, this.#options.log))
    return this.#pruners.get(text)!
  }

  #replacesAnother(name: string): boolean {
    return name !== this.#extra && !followsChange({ name })
  }

  get #marks(): string[] {
    return clusterFingerprints(this.#options.liveKeyring.current)
  }

  async #add(name: string, file: AsyncIterable<Uint8Array>): Promise<void> {
    await createPrivateDirectory(this.#options.folder)
    const before = await this.#current()
    await this.#folder.write(name, file)
    if (this.#replacesAnother(name)) this.#ownPruner.added(before, this.#everyMs)
  }

  async #fill(destination: Destination, own: readonly StoredSnapshot[], keep: number, pruner: Pruner): Promise<void> {
    const there = upTo(this.#options.clock.nowMs(), snapshotsAmong(await destination.list(), this.#marks))
    const all = [...there, ...own]
    const tooOld = [...this.#surplus(all, keep), ...abandoned(all, this.#marks, this.#options.clock.nowMs())]
    for (const { name, sizeBytes } of own) {
      const copy = there.find((file) => file.name === name)
      if (copy?.sizeBytes === sizeBytes || tooOld.includes(name)) continue
      await destination.write(name, this.#proven(name, this.#folder.read(name)))
      if (copy === undefined && this.#replacesAnother(name)) pruner.added(there, this.#everyMs)
    }
  }

  #surplus(files: readonly StoredFile[], keep: number): string[] {
    const schedule = { keep, everyMs: this.#everyMs }
    return surplus(snapshotsAmong(files, this.#marks), schedule, this.#options.clock.nowMs()).map(({ name }) => name)
  }

  get #everyMs(): number | undefined {
    return this.#options.schedule?.().everyMs
  }

  /** Lists a destination for a waiting user. An earlier write error is kept even if the listing succeeds. */
  async #lookInto(address: Address): Promise<DestinationState> {
    const late = () => new Error(this.#stateOf(address).problem ?? 'it is busy, or did not respond within 35 s')
    const seen = await within(35_000, this.#visit(address), late).catch(({ message }) => ({ problem: message }))
    return { ...this.#stateOf(address), ...seen }
  }

  async #visit(address: Address, work?: (destination: Destination) => Promise<void>): Promise<DestinationState> {
    try {
      return await this.#withDestination(address, async (destination) => {
        await work?.(destination)
        return { address: address.text, snapshots: snapshotsAmong(await destination.list(), this.#marks) }
      })
    } catch (error) {
      return { address: address.text, snapshots: [], problem: (error as Error).message }
    }
  }

  #withDestination<T>(address: Address, work: (destination: Destination) => Promise<T>): Promise<T> {
    const { credentialsFile, runTransfer } = this.#options
    const visit = (paceFor?: PaceFor) => withDestination(address, credentialsFile, work, paceFor)
    return runTransfer === undefined || address.kind === 'folder' ? visit() : runTransfer(visit)
  }

  /** Passes the file through unchanged while verifying that it decrypts, so that a damaged file is never copied. */
  async *#proven(name: string, file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const seen: Uint8Array[] = []
    async function* noted() {
      for await (const chunk of file) {
        seen.push(chunk)
        yield chunk
      }
    }
    try {
      for await (const _ of decryptSnapshot(noted(), this.#options.liveKeyring.current)) yield* seen.splice(0)
    } catch (error) {
      throw error instanceof Damaged
        ? new Error(`the node's copy of ${name} is damaged: remove it, and check the node's disk`)
        : error
    }
    yield* seen
  }

  async #current(): Promise<StoredSnapshot[]> {
    return upTo(this.#options.clock.nowMs(), snapshotsAmong(await this.#files(), this.#marks))
  }

  async #files(): Promise<StoredFile[]> {
    return existsSync(this.#options.folder) ? this.#folder.list() : []
  }
}
