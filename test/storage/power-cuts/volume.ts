/** One mirrored volume with its workloads. It keeps the agents' record, and takes their steps. */
import { randomBytes } from 'node:crypto'
import { mountOptions } from '../../../agent/feature/data/volumes/image/ext4/filesystem.ts'
import type { Server } from './server.ts'
import type { Workload } from './workloads.ts'

/** As in the product, an ext4 image is sparse and has snapshots, which are verified like the workloads. A btrfs image is fully allocated. */
const filesystems = {
  ext4: {
    format: 'mkfs.ext4 -q -b 4096 -E nodiscard,assume_storage_prezeroed=1',
    options: mountOptions,
    check: 'e2fsck -fn',
    isSparse: true,
  },
  btrfs: { format: 'mkfs.btrfs -q --nodiscard', options: 'noatime', check: 'btrfs check --readonly', isSparse: false },
}

export type Filesystem = keyof typeof filesystems

export interface VolumeOptions {
  filesystem: Filesystem
  sizeMb: number
  workloads: Workload[]
}

export class Volume<Host extends Server = Server> {
  primary: Host
  standby: Host
  isStandbyCurrent = false
  /** How often the file system and the workloads have been verified. */
  verifications = 0
  readonly #options: VolumeOptions
  #epoch = 1
  #outdatedCount = 0
  #isMounted = false
  /** The newest snapshot, and the checksum of the device when it was taken. */
  #snapshot: { name: string; sum: string } | undefined

  private constructor([primary, standby]: [Host, Host], options: VolumeOptions) {
    this.primary = primary
    this.standby = standby
    this.#options = options
  }

  /** Afterwards both servers are on, the primary is alone, and nothing is mounted. */
  static async create<Host extends Server>(servers: [Host, Host], options: VolumeOptions): Promise<Volume<Host>> {
    const volume = new Volume(servers, options)
    const { primary } = volume
    const { format, isSparse } = filesystems[options.filesystem]
    await volume.powerOn()
    for (const server of servers) {
      const allocate = isSparse ? 'truncate --size' : 'fallocate --length'
      await server.output(`${allocate} ${options.sizeMb}M ${server.files.image}; sync ${server.files.image}`)
      if (isSparse) server.files.store = `${server.files.image}.store`
      if (isSparse) await server.output(`touch ${server.files.store}; sync -f ${server.files.store}`)
      await server.call('createMetadata', server.files, { volumeId: 'data', isConsistent: server === primary })
    }
    await volume.openPrimary()
    await volume.outdateStandby()
    const device = await primary.call('attachDevice', primary.files.device)
    await primary.output(`${format} ${device}; ${volume.#mountCommand(device)}`)
    for (const workload of options.workloads) await workload.create(primary)
    await primary.output(`umount ${primary.mountPoint}`)
    return volume
  }

  async powerOn(): Promise<void> {
    await Promise.all([this.primary, this.standby].filter(({ isOn }) => !isOn).map((server) => server.powerOn()))
  }

  /** Does nothing to an open primary. */
  openPrimary(): Promise<void> {
    return this.primary.request('openPrimary', { ...this.primary.files, epoch: this.#epoch })
  }

  outdateStandby(): Promise<void> {
    this.isStandbyCurrent = false
    return this.primary.request('continueAlone', { epoch: this.#epoch, count: ++this.#outdatedCount })
  }

  /** The old primary must have stopped. It counts as current until it is outdated. */
  async failOver(): Promise<void> {
    if (!this.isStandbyCurrent) throw new Error('an outdated standby must not be promoted')
    ;[this.primary, this.standby] = [this.standby, this.primary]
    this.#epoch++
    this.#outdatedCount = 0
    await this.primary.request('close', {})
    await this.openPrimary()
  }

  /** Resolves when the resync has begun. */
  async connect(): Promise<void> {
    const { primary, standby } = this
    const shared = { port: 29000, key: randomBytes(32).toString('hex') }
    await primary.request('disconnect', {})
    await standby.request('openStandby', standby.files)
    await standby.request('accept', { ...shared, local: standby.address, remote: primary.address })
    await primary.request('connect', { ...shared, local: primary.address, remote: standby.address })
    await primary.call('untilStatus', { link: 'resyncing' }, { link: 'finishing' }, { link: 'in-sync' })
  }

  async untilInSync(): Promise<void> {
    await this.primary.call('untilStatus', { link: 'in-sync' })
    this.isStandbyCurrent = true
  }

  /** Brings the mirror and its workloads back without any decision. */
  async resume(): Promise<void> {
    await this.powerOn()
    await this.openPrimary()
    await this.connect()
    await this.untilInSync()
    await this.startWorkloads()
    await this.untilProgress()
  }

  /** Unless they are running: checks the file system, verifies the workloads, and starts them. */
  async startWorkloads(): Promise<void> {
    if (this.#isMounted) return
    const { primary } = this
    const device = await this.#checkFilesystem()
    if (filesystems[this.#options.filesystem].isSparse) await this.#renewSnapshot()
    await primary.output(this.#mountCommand(device))
    await Promise.all(this.#options.workloads.map((workload) => workload.verify(primary)))
    this.verifications++
    this.#isMounted = true
    for (const workload of this.#options.workloads) workload.start(primary)
  }

  /** Lets the kernel recover the file system, as at any mount, and then fsck must find nothing. Returns the device. */
  async #checkFilesystem(): Promise<string> {
    const { primary } = this
    const device = await primary.call('attachDevice', primary.files.device)
    await primary.output(`${this.#mountCommand(device)}; umount ${primary.mountPoint}
      ${filesystems[this.#options.filesystem].check} ${device}`)
    return device
  }

  /** Verifies the last snapshot, and replaces it, so that the workloads' next writes save old content again. */
  async #renewSnapshot(): Promise<void> {
    const { primary } = this
    const [last, device] = [this.#snapshot, `${primary.files.device}.snapshot`]
    const name = `after-${this.verifications}`
    await primary.request('takeSnapshot', { name })
    this.#snapshot = { name, sum: await primary.output(`cksum <${primary.files.device}`) }
    if (!last) return
    await primary.request('showSnapshot', { name: last.name, device })
    if ((await primary.output(`cksum <${device}`)) !== last.sum)
      throw new Error(`the snapshot ${last.name} has changed`)
    await primary.request('hideSnapshot', { device })
    await primary.request('deleteSnapshot', { name: last.name })
  }

  async untilProgress(writes = 3): Promise<void> {
    await Promise.all(this.#options.workloads.map((workload) => workload.untilProgress(writes)))
  }

  /** Call it when the primary's programs have been killed. */
  async forgetWorkloads(): Promise<void> {
    await Promise.all(this.#options.workloads.map((workload) => workload.untilEnded()))
    this.#isMounted = false
  }

  async cutPower(servers: Host[]): Promise<void> {
    await Promise.all(servers.map((server) => server.powerOff()))
    if (servers.includes(this.primary)) await this.forgetWorkloads()
  }

  /** The end of a test. After a last cut of both servers, the images must be equal, and the standby must have everything. */
  async verifyStandby(): Promise<void> {
    await this.untilInSync()
    await this.cutPower([this.primary, this.standby])
    await this.powerOn()
    await this.failOver()
    await this.connect()
    await this.untilInSync()
    const sums = await Promise.all(
      [this.primary, this.standby].map((server) => server.output(`cksum <${server.files.image}`)),
    )
    if (sums[0] !== sums[1]) throw new Error('the images differ after a resync')
    await this.startWorkloads()
  }

  #mountCommand(device: string): string {
    const { filesystem } = this.#options
    return `mount -t ${filesystem} -o ${filesystems[filesystem].options} ${device} ${this.primary.mountPoint}`
  }
}
