import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import type { DrbdPrograms } from '../../../../payload/drbd-programs.ts'
import { allocateFile, attachLoop } from '../image/loop.ts'
import type { Generations } from './decisions.ts'
import type { Endpoints } from './endpoints.ts'
import { readProcDrbd } from './host.ts'
import { metadataFileIn } from './metadata.ts'
import { type DeviceStatus, parseGenerations, parseStatus } from './status.ts'

const mebibyte = 2 ** 20
/** The superblock and the activity log, then one bit for each 4 KiB. */
const metadataBytesFor = (imageBytes: number): number => (1 + Math.ceil(imageBytes / 32_768 / mebibyte)) * mebibyte
/** The metadata records its own size, so its file never grows: it is sparse, and only the part in use is allocated. */
const metadataFileBytes = metadataBytesFor(16 * 2 ** 40)
const defaultResyncBytesPerSecond = 100 * mebibyte
/** A disk that hangs is never released. */
const detachTimeoutMs = 5000

const fencing = '--fencing=resource-and-stonith'
const diskOptions = [fencing, '--on-io-error=detach', '--discard-zeroes-if-aligned=no']
/** A silent peer is given up after 3 s plus 3 s (given in tenths). */
const netOptions = ['--protocol=C', '--ping-int=3', '--ping-timeout=30', '--connect-int=2', '--cram-hmac-alg=sha256']

const sizeOf = (device: string): number => Number(readFileSync(`/sys/block/${device}/size`, 'utf8')) * 512

/** The DRBD device above an image's loop device. It has the same number, so a restarted agent finds it again. */
export class Drbd {
  readonly minor: number
  readonly path: string
  readonly #resource: string
  readonly #metadataFile: string

  constructor(
    private readonly programs: DrbdPrograms,
    private readonly loop: string,
    private readonly directory: string,
  ) {
    this.minor = Number(loop.slice('/dev/loop'.length))
    this.path = `/dev/drbd${this.minor}`
    this.#resource = `skein-${this.minor}`
    this.#metadataFile = metadataFileIn(directory)
  }

  status(): DeviceStatus | undefined {
    return parseStatus(readProcDrbd(), this.minor)
  }

  /** Whether another program has configured a device with this number. */
  async isForeign(): Promise<boolean> {
    return this.status() !== undefined && !(await this.#setup('show', 'all')).includes(`resource ${this.#resource} {`)
  }

  get sizeBytes(): number {
    return sizeOf(`drbd${this.minor}`)
  }

  get imageBytes(): number {
    return sizeOf(`loop${this.minor}`)
  }

  async generations(): Promise<Generations> {
    return parseGenerations(await this.#setup('get-gi', this.minor))
  }

  /** Unless the image is the `origin` of the data, it counts as inconsistent until a full resync. */
  async createMetadata(content: 'origin' | 'empty'): Promise<void> {
    const file = await open(this.#metadataFile, 'a', 0o600)
    await file.truncate(metadataFileBytes).finally(() => file.close())
    const device = await attachLoop(this.#metadataFile)
    await this.#meta(device, 'create-md')
    // The two flags are "consistent" and "was up to date".
    if (content === 'origin') await this.#meta(device, 'set-gi', `${randomBytes(8).toString('hex')}:0:0:0:1:1`)
    await this.reserveMetadata()
    await syncDirectory(this.directory)
  }

  reserveMetadata(): Promise<void> {
    return allocateFile(this.#metadataFile, metadataBytesFor(this.imageBytes))
  }

  /** Leaves the device secondary and unconnected. */
  async attach(resyncBytesPerSecond = defaultResyncBytesPerSecond): Promise<void> {
    await this.down()
    const metadata = await attachLoop(this.#metadataFile)
    // After a crash, this marks the blocks that were being written for the next resync.
    await this.#meta(metadata, 'apply-al')
    await this.#setup('new-resource', this.#resource)
    await this.#setup('new-minor', this.#resource, this.minor, 0)
    const kib = Math.min(4 * mebibyte, Math.max(250, Math.round(resyncBytesPerSecond / 1024)))
    // While pods keep the disk busy, a resync slows down to the minimum rate.
    const rates = [`--resync-rate=${kib}`, `--c-max-rate=${kib}`, `--c-min-rate=${kib >> 2}`, '--c-fill-target=4M']
    await this.#setup('attach', this.minor, this.loop, metadata, 'flexible', ...diskOptions, ...rates)
  }

  async connect(endpoints: Endpoints, secret: string): Promise<void> {
    await this.#setup('disk-options', this.minor, fencing)
    const options = [...netOptions, `--shared-secret=${secret}`]
    await this.#setup('connect', this.#resource, ...addressesOf(endpoints), ...options)
  }

  /** A graceful disconnect from a primary marks the secondary's disk as outdated, and the primary does not freeze. */
  async disconnect(endpoints: Endpoints, how: 'gracefully' | 'abruptly'): Promise<void> {
    await this.#setup('disconnect', ...addressesOf(endpoints), `--force=${how === 'abruptly' ? 'yes' : 'no'}`)
  }

  /** `alone` overrides DRBD's own checks, so the peer must be fenced and the link down. */
  async promote(how: 'alone' | 'connected'): Promise<void> {
    // With --force, DRBD 8.4.11 sometimes begins two generations, and then no longer knows the peer's. `connect` restores fencing.
    if (how === 'alone') await this.#setup('disk-options', this.minor, '--fencing=dont-care')
    const isForced = how === 'alone' && this.status()?.disk === 'outdated'
    await this.#setup('primary', this.minor, `--force=${isForced ? 'yes' : 'no'}`)
  }

  async demote(): Promise<void> {
    await this.#setup('secondary', this.minor)
  }

  async resume(): Promise<void> {
    await this.#setup('resume-io', this.minor)
  }

  /** New I/O fails from now on, but frozen writes that had reached the local disk complete successfully. */
  async failIo(): Promise<void> {
    if (this.status()?.disk !== 'failed') await this.#setup('detach', this.minor, '--force')
    // A forced detach returns early. With a disk, resuming begins a new generation, which would look like a split brain.
    const endMs = performance.now() + detachTimeoutMs
    while (this.status()?.isDetaching && performance.now() < endMs) await Bun.sleep(20)
    await this.resume()
  }

  /** The new blocks need no resync, because btrfs writes them before it reads them. */
  async grow(how: 'alone' | 'connected'): Promise<void> {
    await this.#setup('resize', this.minor, how === 'alone' ? '--assume-peer-has-space' : '--assume-clean')
  }

  /** DRBD does not flush what a resync has written. */
  async flushImage(): Promise<void> {
    // Not sync(1): uutils 0.8, which Ubuntu 26.04 ships, ignores the operand, flushes all file systems and reports no error.
    await using device = await open(this.loop, 'r')
    await device.sync()
  }

  async down(): Promise<void> {
    await this.#setup('down', this.#resource)
  }

  #setup(...args: (string | number)[]): Promise<string> {
    return runDiskProgram([this.programs.drbdsetup, ...args.map(String)])
  }

  #meta(device: string, ...args: string[]): Promise<string> {
    return runDiskProgram([this.programs.drbdmeta, '--force', `${this.minor}`, 'v08', device, 'flex-external', ...args])
  }
}

const addressesOf = ({ local, remote, port }: Endpoints): string[] => [
  `ipv4:${local}:${port}`,
  `ipv4:${remote}:${port}`,
]
