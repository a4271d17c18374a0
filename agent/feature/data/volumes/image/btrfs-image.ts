import { chmod, lstat, mkdir, readdir, readFile, rename, statfs } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { ownTurn } from '../../../../../mesh/concurrency/own-turn.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../../../mesh/removal/own-directory.ts'
import type { Image, ImageUsage, Snapshot } from './image.ts'
import { ImageFile } from './image-file.ts'
import { succeeds } from './program.ts'
import { type Btrfs, limitSize, type Qgroup } from './size-limit.ts'
import { programCalls, type SubvolumeCalls, systemCalls } from './subvolume-calls.ts'
import { checkedName, listArguments, mayDiffer, parseSubvolumes, subvolumeInode } from './subvolumes.ts'

/** Older kernels keep the qgroup of a deleted snapshot. */
const deletionsPerCleanUp = 50
const withoutCommit = { commits: false }

const has = async (directory: string, name: string): Promise<boolean> => (await readdir(directory)).includes(name)

/** The inside of an image: its subvolumes. */
export class BtrfsImage extends ImageFile implements Image {
  readonly dataPath = join(this.top, 'data')
  readonly incomingPath = join(this.top, 'incoming')
  readonly #snapshotsPath = join(this.top, 'snapshots')
  #hasData = false
  #deletions = 0
  #qgroup: Qgroup | undefined
  /** With the qgroup's reservations just after it was taken, which need not be 0: some kernels leak them. */
  #lastVersion: { name: string; reservedBytes: number } | undefined

  readonly #btrfs: Btrfs = async (...args) => {
    const { btrfs } = await this.programs()
    await ownTurn()
    // The command would otherwise act on the host's filesystem.
    if (!this.isMounted) throw new Error(`the image of ${this.record.volume} is not mounted`)
    return runDiskProgram([...btrfs, ...args])
  }

  /** Their paths are below the top level, and do not exist while the image is not mounted. */
  get #calls(): SubvolumeCalls {
    return this.record.isLayered || this.isOnOwnDisk ? programCalls(this.#btrfs) : systemCalls
  }

  mount(device?: string): Promise<void> {
    return this.mountAnd(device, async () => {
      for (const path of [this.incomingPath, this.#snapshotsPath]) await mkdir(path, { recursive: true })
      this.#hasData = await has(this.top, 'data')
    })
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
    // Snapshots inherit the size limit, and would pass it on to what a copy receives.
    await this.#btrfs('quota', 'disable', this.top)
    await this.#delete(this.top, 'data')
    this.#hasData = false
  }

  async snapshots(): Promise<Snapshot[]> {
    const listed = parseSubvolumes(await this.#btrfs(...listArguments, '-s', this.top))
    // btrfs lists a snapshot that is being created before its path can be opened.
    const complete = new Set(listed.length > 0 ? await readdir(this.#snapshotsPath) : [])
    return listed.flatMap(({ path, uuid, receivedUuid, createdAtMs }) => {
      const name = basename(path)
      if (path !== `snapshots/${name}` || !complete.has(name)) return []
      return { name, path: join(this.top, path), uuid, receivedUuid, createdAtMs: createdAtMs! }
    })
  }

  async snapshot(name: string): Promise<Snapshot> {
    if (!(await has(this.#snapshotsPath, name))) await this.#snapshotOf(this.dataPath, name)
    const snapshot = (await this.snapshots()).find((one) => one.name === name)
    if (!snapshot) throw new Error(`snapshot ${name} was deleted while it was being taken`)
    return snapshot
  }

  async takeVersion(name: string): Promise<void> {
    await this.#snapshotOf(this.dataPath, name)
    this.#lastVersion = this.#qgroup && { name, reservedBytes: await this.#qgroup.reservedBytes() }
  }

  discardVersion(name: string): Promise<void> {
    return this.deleteSnapshot(name, withoutCommit)
  }

  async deleteSnapshot(name: string, options?: { commits: boolean }): Promise<void> {
    await this.#delete(this.#snapshotsPath, checkedName(name), options)
    if (this.#hasData && ++this.#deletions % deletionsPerCleanUp === 0) {
      await succeeds(this.#btrfs('qgroup', 'clear-stale', this.top))
    }
  }

  async hasChangedSince(name: string): Promise<boolean> {
    const last = this.#lastVersion
    // This spares a busy volume the commit below.
    if (last?.name === name && (await this.#qgroup!.reservedBytes()) > last.reservedBytes) return true
    const differs = async () => {
      const [data, snapshot] = await this.#calls.find(this.top, ['data', `snapshots/${checkedName(name)}`], false)
      return !data || !snapshot || mayDiffer(data, snapshot)
    }
    if (await differs()) return true
    // Generations count only committed transactions.
    await this.#sync()
    return differs()
  }

  mayHaveNestedSubvolume(): Promise<boolean> {
    return this.#calls.mayHaveNested(this.dataPath)
  }

  async acceptIncoming(name: string): Promise<void> {
    await this.#sync()
    await this.acceptVersion(name)
    await this.#sync()
  }

  async acceptVersion(name: string): Promise<void> {
    const paths = ['incoming', 'snapshots'].map((folder) => `${folder}/${checkedName(name)}`)
    const [received, existing] = await this.#calls.find(this.top, paths, true)
    if (!received?.receivedUuid) throw new Error(`snapshot ${name} was not received completely`)
    // A read-only subvolume cannot move to another directory. A read-only snapshot of it keeps the received UUID.
    if (!(await has(this.#snapshotsPath, name))) await this.#snapshotOf(join(this.incomingPath, name), name)
    else if (![existing?.receivedUuid, existing?.uuid].includes(received.receivedUuid)) {
      throw new Error(`this node already has a different snapshot named ${name}`)
    }
    // Taking the snapshot has written and committed the data, but only this reports a write error.
    await this.#sync()
    await this.#delete(this.incomingPath, name, withoutCommit)
  }

  async clearIncoming(): Promise<void> {
    for (const name of await readdir(this.incomingPath)) await this.#delete(this.incomingPath, name)
  }

  async usage(): Promise<ImageUsage> {
    const { blocks, bfree, bavail, bsize } = await statfs(this.incomingPath)
    const counted = await this.#qgroup?.countedBytes()
    return { usedBytes: counted ?? (blocks - bfree) * bsize, freeBytes: bavail * bsize }
  }

  async #snapshotOf(source: string, name: string): Promise<void> {
    await this.#calls.snapshot(source, this.#pathOf(name))
  }

  async #delete(directory: string, name: string, { commits } = { commits: true }): Promise<void> {
    if (!(await has(directory, name))) return
    const path = join(directory, name)
    if ((await lstat(path)).ino !== subvolumeInode) await new OwnDirectory(directory).remove(path)
    else if (commits) await this.#btrfs('subvolume', 'delete', '--commit-after', path)
    else await this.#calls.discard(path)
  }

  #pathOf(snapshot: string): string {
    return join(this.#snapshotsPath, checkedName(snapshot))
  }

  async #sync(): Promise<void> {
    await this.#calls.sync(this.incomingPath)
  }
}
