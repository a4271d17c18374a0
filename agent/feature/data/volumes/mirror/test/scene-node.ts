import { dlopen, ptr } from 'bun:ffi'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { ApiError } from '../../../../../../api/object/api-error.ts'
import type { ReplicatedVolume } from '../../../../../../api/object/volume-kind.ts'
import { type Logger, silentLogger } from '../../../../../../mesh/logger/logger.ts'
import { runDiskProgram } from '../../../../../../mesh/program/program.ts'
import { drbdProgramsIn } from '../../../../../payload/drbd-programs.ts'
import type { VolumeUser } from '../../../../../worker/volume-users.ts'
import { trashedImages } from '../../holder/disk-pressure.ts'
import { NodeHolders } from '../../holder/node-holders.ts'
import type { HolderReport } from '../../holder/report.ts'
import type { ImageStore } from '../../image/image.ts'
import { loopsBelow, releaseImages } from '../../image/loop.ts'
import { DiskImageStore } from '../../image/store.ts'
import { hostPrograms } from '../../image/test/real-images.ts'
import { logIdOf } from '../../node/log-id.ts'
import { Drbd } from '../drbd.ts'
import { readMetadata } from '../metadata.ts'
import { MirroredVolume } from '../mirrored-volume.ts'
import type { MirrorNode } from '../side.ts'
import type { MirrorScene } from './scene.ts'

export const scenePrograms = drbdProgramsIn('/opt')
export const shell = (script: string): Promise<string> => runDiskProgram(['sh', '-ec', script])

const libc = dlopen('libc.so.6', { ioctl: { args: ['i32', 'u64', 'ptr'], returns: 'i32' } }).symbols
const [ext4Shutdown, withoutLogFlush, loopSetDirectIo] = [0x8004587d, new Uint32Array([2]), 0x4c08]

function ioctl(path: string, request: number, argument?: Uint32Array): void {
  const file = openSync(path, 'r')
  const result = libc.ioctl(file, request, argument ? ptr(argument) : null)
  closeSync(file)
  if (result !== 0) throw new Error(`ioctl ${request} failed on ${path}`)
}

/** A node with its own ext4, its own loopback address, and a cgroup that stands for a pod. */
export class SceneNode {
  readonly name: string
  readonly address: string
  readonly directory: string
  readonly cgroup: string
  images!: ImageStore
  volume: MirroredVolume | undefined
  isCut = false
  #holders: NodeHolders | undefined
  #seen: ReplicatedVolume | undefined

  constructor(
    private readonly scene: MirrorScene,
    number: number,
  ) {
    this.name = `s${number}`
    this.address = `127.0.1.${number}`
    this.directory = `/srv/${this.name}`
    this.cgroup = `/sys/fs/cgroup/${this.name}`
  }

  get isServing(): boolean {
    return this.#holders?.holders.get('v')?.isPrimary === true
  }

  get mirror(): HolderReport['mirror'] {
    return this.volume?.report().mirror
  }

  get dataPath(): string {
    return this.images.get('v')!.dataPath
  }

  get hasProcesses(): boolean {
    return readFileSync(`${this.cgroup}/cgroup.events`, 'utf8').includes('populated 1')
  }

  async report(): Promise<HolderReport | undefined> {
    return (await this.#holders?.reports('v'))?.[0]
  }

  /** Removes the image of a deleted volume, as a full disk does. */
  async giveWay(): Promise<void> {
    const [image] = trashedImages(this.#holders!.holders.values(), { during: (_, purge) => purge() })
    await image!.remove({ bytes: Infinity, inodes: 0 })
  }

  async install(): Promise<void> {
    for (const path of [this.directory, this.cgroup]) mkdirSync(path, { recursive: true })
    await shell(`mkfs.ext4 -qF -E lazy_journal_init /tmp/${this.name}.disk 2G`)
    await this.powerOn()
  }

  async powerOn(): Promise<void> {
    await runDiskProgram(['mount', '-t', 'ext4', '-o', 'loop,noinit_itable', `/tmp/${this.name}.disk`, this.directory])
    await this.setCable('plugged')
    await this.startAgent()
  }

  /** As a VM snapshot. The returned function puts it back while the node is off, and the node starts without its log. */
  async snapshotDisk(): Promise<() => Promise<void>> {
    const disk = `/tmp/${this.name}.disk`
    await shell(`sync -f ${this.directory}; cp --sparse=always ${disk} ${disk}.old`)
    return async () => {
      await shell(`mv ${disk}.old ${disk}; mount -t ext4 -o loop,noinit_itable ${disk} ${this.directory}
rm ${this.directory}/volume-log-id; umount ${this.directory}`)
    }
  }

  async setCable(cable: 'plugged' | 'pulled'): Promise<void> {
    if (this.isCut === (cable === 'pulled')) return
    this.isCut = cable === 'pulled'
    await runDiskProgram(['nft', `${this.isCut ? 'add' : 'delete'} element ip cables pulled { ${this.address} }`])
    this.catchUp()
  }

  /** With direct I/O, writes would survive `failDisk` without a flush. The page cache now plays a disk's volatile cache. */
  cacheWrites(): void {
    for (const loop of loopsBelow(this.directory)) ioctl(loop, loopSetDirectIo)
  }

  /** Loses all that was not flushed, and fails all further I/O. */
  failDisk(): void {
    ioctl(this.directory, ext4Shutdown, withoutLogFlush)
  }

  /** Afterwards the kernel is cleared of what a reboot would clear. None of that reaches the disk or the peer. */
  async powerOff(): Promise<void> {
    await this.setCable('pulled')
    writeFileSync(`${this.cgroup}/cgroup.kill`, '1')
    this.failDisk()
    const { layer } = this.volume ?? {}
    const stopped = this.stopAgent()
    await layer?.abort()
    await stopped
    await this.killPod()
    await this.images.get('v')?.unmount()
    // It removes the device, and then fails to note that on the disk.
    await layer?.down().catch(() => {})
    await releaseImages(this.directory)
    await runDiskProgram(['umount', this.directory])
  }

  async killPod(): Promise<void> {
    writeFileSync(`${this.cgroup}/cgroup.kill`, '1')
    await this.scene.until('the pod has exited', () => !this.hasProcesses)
  }

  async startAgent(): Promise<void> {
    const { scene } = this
    this.images = await DiskImageStore.open(`${this.directory}/images`, hostPrograms)
    const note = (...line: unknown[]) => scene.note(`${this.name} ${JSON.stringify(line)}`)
    const log: Logger = { ...silentLogger, info: note, warn: note, error: note, child: () => log }
    const pod = { freezer: `${this.cgroup}/cgroup.freeze` } as VolumeUser
    const users = { isUsed: () => this.hasProcesses, of: () => [pod], kill: () => this.killPod() }
    this.#holders = new NodeHolders(
      {
        nodeName: this.name,
        images: this.images,
        logId: await logIdOf(this.directory),
        log,
        reports: { ask: async (node) => this.#reach(node).#holders!.reports('v') },
        isKnown: () => true,
        plugins: [{ hold: (held) => (this.volume = new MirroredVolume(this.#mirrorNode(), held)) }],
        events: { record: ({ reason }) => note(reason) },
        users: { ...users, evictionThresholds: [], retryMounts() {} },
        stored: { get: async () => this.#seen!, update: async (volume) => this.#update(volume) },
      },
      () => this.#seen,
    )
    this.catchUp()
  }

  async stopAgent(): Promise<void> {
    const holders = this.#holders
    this.#holders = this.volume = undefined
    await holders?.stop()
  }

  catchUp(): void {
    if (!this.isCut) this.#seen = this.scene.volume
    this.#holders?.changed('v')
  }

  #update(volume: ReplicatedVolume): ReplicatedVolume {
    const { scene } = this
    if (this.isCut || !scene.hasQuorum) throw new Error('no quorum')
    if (volume.metadata!.resourceVersion === scene.volume.metadata!.resourceVersion) return scene.store(volume)
    throw new ApiError(409, 'Conflict', 'the Volume has changed')
  }

  #reach(name: string): SceneNode {
    const other = this.scene.node(name)
    if (this.isCut || other.isCut || !other.volume) throw new Error(`${name} does not answer`)
    return other
  }

  #mirrorNode(): MirrorNode {
    return {
      name: this.name,
      images: this.images,
      deviceOf: async (image) => new Drbd(scenePrograms, await image.attach(), image.directory),
      lacksDrbd: async () => false,
      readMetadata,
      ask: async (node, _volume, message) => this.#reach(node).volume!.answer(this.name, message),
      endpointsTo: (node) => ({ local: this.address, remote: this.scene.node(node).address, port: 29000 }),
      guardPorts: async () => this.cacheWrites(),
    }
  }
}
