import { existsSync, readFileSync, statSync } from 'node:fs'
import { mkdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import type { FilesystemPrograms } from '../../../../payload/filesystem-programs.ts'
import type { ImageRecord } from './image.ts'
import { allocateFile, attachLoop, detachLoopsBelow } from './loop.ts'
import { writeRecord } from './record.ts'
import { trimImage } from './trim.ts'

/** Every fsync writes several tree nodes, so they are small and stored once. Redundancy comes from the volume's copies. */
const mkfsOptions = ['--quiet', '--force', '--nodiscard', '--metadata', 'single', '--nodesize', '4096']
/** With access times, reading would change the volume and cause a copy. */
const mountOptions = 'noatime,nodiscard,nosuid,nodev'

export const imageFileIn = (directory: string): string => join(directory, 'image')

/** The outside of an image: its record, file, loop device and mount. `Image` documents the methods. */
export class ImageFile {
  protected readonly top: string
  /** Set once this process has mounted the filesystem, or adopted its mount. */
  protected device: string | undefined
  readonly #mutex = new KeyedMutex()
  #loop: string | undefined

  constructor(
    readonly directory: string,
    public record: Readonly<ImageRecord>,
    protected readonly programs: () => Promise<FilesystemPrograms>,
    /** That disk can hang while the agent's disk works. */
    protected readonly isOnOwnDisk: boolean,
  ) {
    this.top = join(directory, 'mount')
  }

  /** btrfs answers from memory, even if its device hangs. Reading the mount table would take longer with each volume. */
  get isMounted(): boolean {
    const [top, parent] = [this.top, this.directory].map((path) => statSync(path, { throwIfNoEntry: false }))
    return top !== undefined && parent !== undefined && top.dev !== parent.dev
  }

  get isOpen(): boolean {
    return this.device !== undefined && this.isMounted
  }

  fault(): string | undefined {
    if (!this.device) return undefined
    const file = imageFileIn(this.directory)
    if (!existsSync(file))
      return `${file} was deleted, so its data is lost when Skein restarts: if this node is the primary, drain it first`
    const mounts = readFileSync('/proc/self/mounts', 'latin1').split('\n')
    const top = mounts.find((line) => line.startsWith(`${this.device} `) && line.includes(',subvol=/ '))
    if (!top?.includes(' btrfs ro,')) return undefined
    return 'its filesystem has become read-only: see dmesg, check the disk, and reboot the server'
  }

  note(change: Partial<ImageRecord>): Promise<void> {
    return this.#mutex.run('record', async () => {
      const { epoch, notes, volume } = this.record
      const next = { ...this.record, ...change, notes: change.notes ? { ...notes, ...change.notes } : notes }
      if (!(next.epoch >= epoch))
        throw new Error(`the image of ${volume} has epoch ${epoch}, and refuses epoch ${next.epoch}`)
      if (Bun.deepEquals(next, this.record)) return
      await writeRecord(this.directory, next)
      this.record = next
    })
  }

  async attach(): Promise<string> {
    await this.reserve()
    return this.#mutex.run('loop', async () => {
      this.#loop ??= await attachLoop(imageFileIn(this.directory))
      return this.#loop
    })
  }

  allocate(sizeBytes: number): Promise<void> {
    return this.#mutex.run('loop', async () => {
      if (sizeBytes <= this.record.sizeBytes) return
      // A deleted file would be created again, empty.
      const fault = this.fault()
      if (fault) throw new Error(fault)
      await allocateFile(imageFileIn(this.directory), imageBytesFor({ sizeBytes }))
      if (!this.record.isLayered) this.#loop = await attachLoop(imageFileIn(this.directory))
      await this.note({ sizeBytes })
    })
  }

  async diskUsage(): Promise<{ fileBytes: number; allocatedBytes: number }> {
    const { size, blocks } = await stat(imageFileIn(this.directory))
    return { fileBytes: size, allocatedBytes: blocks * 512 }
  }

  async shelve(): Promise<void> {
    if (this.record.isLayered) throw new Error('an image below a mirror cannot be shelved')
    // An earlier release may have mounted it again.
    if (this.record.isTrimmed && !this.isMounted) return
    // First, so that no crash leaves a file with holes that counts as reserved.
    await this.note({ isShelved: true })
    await this.close()
    if (this.record.isFormatted)
      await this.#mutex.run('loop', () => trimImage(this.directory, imageFileIn(this.directory), this.top))
    await this.note({ isTrimmed: true })
  }

  async reserve(): Promise<void> {
    if (!this.record.isShelved) return
    await this.#mutex.run('loop', async () => {
      await allocateFile(imageFileIn(this.directory), (await this.diskUsage()).fileBytes)
      await this.note({ isShelved: undefined, isTrimmed: undefined })
    })
  }

  protected mountAnd(layer: string | undefined, prepare: () => Promise<void>): Promise<void> {
    return this.#mutex.run('mount', async () => {
      if (this.device && this.isMounted) return
      if (this.record.isLayered && !layer) throw new Error('an image below a mirror cannot be mounted directly')
      const device = layer ?? (await this.attach())
      if (!this.record.isFormatted) {
        await runDiskProgram([...(await this.programs()).mkfsBtrfs, ...mkfsOptions, device])
        await this.note({ isFormatted: true })
      }
      await mkdir(this.top, { recursive: true, mode: 0o700 })
      if (!this.isMounted) await runDiskProgram(['mount', '-t', 'btrfs', '-o', mountOptions, device, this.top])
      await prepare()
      this.device = device
    })
  }

  unmount(): Promise<void> {
    return this.#mutex.run('mount', async () => {
      if (this.isMounted) await runDiskProgram(['umount', '--no-canonicalize', this.top])
      this.device = undefined
    })
  }

  async close(): Promise<void> {
    await this.unmount()
    await this.#mutex.run('loop', () => {
      this.#loop = undefined
      return detachLoopsBelow(this.directory)
    })
  }
}
