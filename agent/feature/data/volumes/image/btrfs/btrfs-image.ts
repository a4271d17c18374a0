import { chmod, lstat, mkdir, readdir, readFile, rename, statfs } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { imageBytesFor } from '../../../../../../api/object/volume-kind.ts'
import { ownTurn } from '../../../../../../mesh/concurrency/own-turn.ts'
import { writeAtomically } from '../../../../../../mesh/file/atomic-file.ts'
import { flushFilesystem, runDiskProgram, streamProgram } from '../../../../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import type { Image, ImageUsage, Room, Snapshot, SnapshotFolder, StreamId } from '../image.ts'
import { checkedName, ImageFile, imageFileIn } from '../image-file.ts'
import { detachLoopsBelow } from '../loop.ts'
import { succeeds } from '../program.ts'
import { allocateFile, attachLoop } from './allocation.ts'
import { hasChanges, receiveStream, scrubFindsDamage } from './programs.ts'
import { type Btrfs, limitSize, type Qgroup } from './size-limit.ts'
import { listArguments, mayDiffer, parseSubvolumes, type Subvolume, subvolumeInode } from './subvolumes.ts'

const mkfsOptions = ['--quiet', '--force', '--nodiscard', '--metadata', 'single', '--nodesize', '4096']
/** With access times, reading would change the volume and cause a copy. */
const mountOptions = 'noatime,nodiscard,nosuid,nodev'
/** Older kernels keep the qgroup of a deleted snapshot. */
const deletionsPerCleanUp = 50

const has = async (directory: string, name: string): Promise<boolean> => (await readdir(directory)).includes(name)

/**
 * An image of release 0.6.0: a fully allocated file with its own btrfs. The top level has the writable subvolume `data`, read-only
 * subvolumes in `snapshots/`, unfinished ones in `incoming/`, and the ledger.
 */
export class BtrfsImage extends ImageFile implements Image {
  readonly #incomingPath = join(this.top, 'incoming')
  readonly #snapshotsPath = join(this.top, 'snapshots')
  readonly #ledgerPath = join(this.top, 'copies.json')
  #hasData = false
  #deletions = 0
  #qgroup: Qgroup | undefined

  readonly #btrfs: Btrfs = async (...args) => runDiskProgram(await this.#command(...args))

  get isMounted(): boolean {
    return this.hasMount
  }

  get isOpen(): boolean {
    return this.device !== undefined && this.hasMount
  }

  async enlarge(sizeBytes: number): Promise<void> {
    await allocateFile(imageFileIn(this.directory), imageBytesFor({ sizeBytes }))
    if (this.device && !this.record.isLayered) await this.#attach()
  }

  async reserve(): Promise<void> {
    if (!this.record.isShelved) return
    await allocateFile(imageFileIn(this.directory), (await this.diskUsage()).fileBytes)
    await this.note({ isShelved: undefined, isTrimmed: undefined })
  }

  mount(layer?: string): Promise<void> {
    return this.mutex.run('mount', async () => {
      if (this.isOpen) return
      if (this.record.isLayered && !layer) throw new Error('an image below a mirror cannot be mounted directly')
      const device = layer ?? (await this.#attach())
      if (!this.record.isFormatted) {
        await runDiskProgram([...(await this.host.programs()).mkfsBtrfs, ...mkfsOptions, device])
        await this.note({ isFormatted: true })
      }
      await mkdir(this.top, { recursive: true, mode: 0o700 })
      if (!this.hasMount) await runDiskProgram(['mount', '-t', 'btrfs', '-o', mountOptions, device, this.top])
      for (const path of [this.#incomingPath, this.#snapshotsPath]) await mkdir(path, { recursive: true })
      this.#hasData = await has(this.top, 'data')
      this.device = device
    })
  }

  unmount(): Promise<void> {
    return this.mutex.run('mount', async () => {
      if (this.hasMount) await runDiskProgram(['umount', '--no-canonicalize', this.top])
      this.device = undefined
    })
  }

  async close(): Promise<void> {
    await this.unmount()
    await this.mutex.run('loop', () => detachLoopsBelow(this.directory))
  }

  async resize(sizeBytes: number): Promise<boolean> {
    const sectors = Number(await readFile(`/sys/class/block/${basename(this.device!)}/size`, 'utf8'))
    if (sectors * 512 < imageBytesFor({ sizeBytes })) return false
    await this.#btrfs('filesystem', 'resize', 'max', this.top)
    if (this.#hasData) this.#qgroup = await limitSize(this.#btrfs, this.device!, this.dataPath, sizeBytes)
    await this.#sync()
    return true
  }

  hasData(): boolean {
    return this.#hasData
  }

  async createData(content?: string | ((directory: string) => Promise<void>)): Promise<void> {
    if (await has(this.top, 'data')) throw new Error(`the image of ${this.record.volume} already has data`)
    const unfinished = join(this.top, 'data.new')
    await this.#delete(this.top, 'data.new')
    if (typeof content === 'string') await this.#btrfs('subvolume', 'snapshot', this.#pathOf(content), this.dataPath)
    else {
      await this.#btrfs('subvolume', 'create', unfinished)
      // As a local-path folder, so that a pod of any user can write.
      await chmod(unfinished, 0o777)
      await content?.(unfinished)
      await this.#sync()
      await rename(unfinished, this.dataPath)
    }
    this.#hasData = true
    await this.#sync()
  }

  async deleteData(): Promise<void> {
    await this.#assertNoNestedSubvolume()
    // Snapshots inherit the size limit, and would pass it on to what a copy receives.
    await this.#btrfs('quota', 'disable', this.top)
    await this.#delete(this.top, 'data')
    this.#hasData = false
  }

  snapshotNames(): Promise<string[]> {
    return readdir(this.#snapshotsPath)
  }

  async snapshots(): Promise<Snapshot[]> {
    // btrfs lists a snapshot that is being created before its path can be opened.
    const paths = (await this.snapshotNames()).map((name) => `snapshots/${name}`)
    const listed = paths.length > 0 ? parseSubvolumes(await this.#btrfs(...listArguments, '-s', this.top)) : []
    return listed.flatMap(({ path, createdAtMs = 0 }) =>
      paths.includes(path) ? { name: basename(path), createdAtMs } : [],
    )
  }

  async snapshot(name: string, sameAs?: string): Promise<void> {
    if (await has(this.#snapshotsPath, name)) return
    if (!sameAs) await this.#assertNoNestedSubvolume()
    await this.#btrfs('subvolume', 'snapshot', '-r', sameAs ? this.#pathOf(sameAs) : this.dataPath, this.#pathOf(name))
  }

  async deleteSnapshot(name: string): Promise<void> {
    await this.#delete(this.#snapshotsPath, checkedName(name))
    if (this.#hasData && ++this.#deletions % deletionsPerCleanUp === 0)
      await succeeds(this.#btrfs('qgroup', 'clear-stale', this.top))
  }

  async openSnapshot(name: string): Promise<SnapshotFolder> {
    return { path: this.#pathOf(name), async [Symbol.asyncDispose]() {} }
  }

  async hasChangedSince(name: string): Promise<boolean> {
    // Generations count only committed transactions.
    await this.#sync()
    const [data, snapshot] = await this.#find('data', `snapshots/${checkedName(name)}`)
    return !data || !snapshot || mayDiffer(data, snapshot)
  }

  async haveSameFiles(id: Required<StreamId>): Promise<boolean> {
    return !(await hasChanges(await this.#sendCommand(id, '--no-data')))
  }

  async *send(id: StreamId, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    yield* streamProgram(await this.#sendCommand(id), signal)
  }

  async receive({ name }: StreamId, stream: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    await this.clearIncoming()
    await receiveStream(await this.#command(), this.#incomingPath, stream, signal)
    const [received = name] = await readdir(this.#incomingPath)
    await rename(join(this.#incomingPath, received), join(this.#incomingPath, checkedName(name)))
  }

  async acceptIncoming(name: string): Promise<void> {
    const [received, existing] = await this.#find(`incoming/${checkedName(name)}`, `snapshots/${name}`)
    if (!received?.receivedUuid) throw new Error(`snapshot ${name} was not received completely`)
    await this.#sync()
    // A read-only subvolume cannot move to another directory. A read-only snapshot of it keeps the received UUID.
    if (!existing) await this.#btrfs('subvolume', 'snapshot', '-r', join(this.#incomingPath, name), this.#pathOf(name))
    else if (![existing.receivedUuid, existing.uuid].includes(received.receivedUuid))
      throw new Error(`this node already has a different snapshot named ${name}`)
    await this.clearIncoming()
  }

  async clearIncoming(): Promise<void> {
    for (const name of await readdir(this.#incomingPath)) await this.#delete(this.#incomingPath, name)
  }

  async readLedger(): Promise<string | undefined> {
    return (await has(this.top, basename(this.#ledgerPath))) ? readFile(this.#ledgerPath, 'utf8') : undefined
  }

  writeLedger(text: string): Promise<void> {
    return writeAtomically(this.#ledgerPath, text)
  }

  async usage(): Promise<ImageUsage> {
    const { blocks, bfree, bavail, bsize } = await statfs(this.#incomingPath)
    const counted = await this.#qgroup?.countedBytes()
    return { usedBytes: counted ?? (blocks - bfree) * bsize, spareBytes: bavail * bsize }
  }

  async room(): Promise<Room> {
    const [{ spareBytes }, { sizeBytes }] = [await this.usage(), this.record]
    if (spareBytes >= sizeBytes / 6 + 96 * 2 ** 20) return 'enough'
    // Wakes the kernel's cleaner, which would otherwise free deleted snapshots only within 30 s.
    await this.#btrfs('filesystem', 'sync', this.top)
    return spareBytes < sizeBytes / 16 + 48 * 2 ** 20 ? 'critical' : 'low'
  }

  async findsDamage(signal: AbortSignal): Promise<boolean> {
    return scrubFindsDamage(await this.#command(), this.top, signal)
  }

  async #attach(): Promise<string> {
    await this.reserve()
    return this.mutex.run('loop', () => attachLoop(imageFileIn(this.directory)))
  }

  async #command(...args: string[]): Promise<string[]> {
    const { btrfs } = await this.host.programs()
    await ownTurn()
    // The command would otherwise act on the host's filesystem.
    if (!this.hasMount) throw new Error(`the image of ${this.record.volume} is not mounted`)
    return [...btrfs, ...args]
  }

  #sendCommand({ name, parent }: StreamId, ...options: string[]): Promise<string[]> {
    return this.#command('-q', 'send', ...options, ...(parent ? ['-p', this.#pathOf(parent)] : []), this.#pathOf(name))
  }

  /** @param paths relative to the top level */
  async #find(...paths: string[]): Promise<(Subvolume | undefined)[]> {
    const all = parseSubvolumes(await this.#btrfs(...listArguments, this.top))
    return paths.map((wanted) => all.find(({ path }) => path === wanted))
  }

  /** A pod may create subvolumes, for example with Docker's btrfs driver. A snapshot would leave them out. */
  async #assertNoNestedSubvolume(): Promise<void> {
    const [line] = (await this.#btrfs('subvolume', 'list', '-o', this.dataPath)).split('\n')
    if (!line) return
    const path = JSON.stringify(line.slice(line.indexOf(' path ') + ' path '.length).replace(/^data\//, ''))
    throw new Error(`${path} in the volume is a btrfs subvolume, which snapshots leave out: run skein volumes convert`)
  }

  async #delete(directory: string, name: string): Promise<void> {
    if (!(await has(directory, name))) return
    const path = join(directory, name)
    if ((await lstat(path)).ino !== subvolumeInode) await new OwnDirectory(directory).remove(path)
    else await this.#btrfs('subvolume', 'delete', '--commit-after', path)
  }

  #pathOf(snapshot: string): string {
    return join(this.#snapshotsPath, checkedName(snapshot))
  }

  #sync(): Promise<void> {
    return flushFilesystem(this.#incomingPath)
  }
}
