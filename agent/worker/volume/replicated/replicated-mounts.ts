import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { PersistentVolume, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { mount, mountFlags, mountsBelow, mountTableVersion, unmount } from '../../host/mount.ts'
import { SetupError } from '../driver/setup-error.ts'
import type { VolumePath, VolumeUsage } from '../driver/volume-path.ts'
import { isMounted, removeMountPoint, requireResponsive } from '../filesystem/mount-point.ts'

/** What the worker needs of the feature that holds the images of `copied` and `mirrored` volumes. */
export interface VolumeProvider {
  /** The directory that pods may mount at this moment. Throws the reason if there is none. */
  pathOf(volume: string): string
  usageOf(volume: string): Promise<VolumeUsage | undefined>
  usersChanged(volume: string): void
  /** Whether the volume's writes are held, because the disk is full. */
  waitsForSpace?(volume: string): boolean
  /** Called whenever the node measures its disks. */
  checkRoom?(): void
  /** Takes no more volumes over. Resolves when the site's other servers are stopping too, or after this time. Pods keep running. */
  linger(limitMs: number): Promise<void>
  /**
   * The machine is about to shut down. Stops the volumes' pods, and hands the volumes over if possible.
   * @param terminated given if the worker is terminating all pods itself
   */
  shutDown(time: { totalMs: number; podsMs: number }, terminated?: Promise<void>): Promise<void>
  /** Resolves when the volumes of a deleted pod have left this node, or will not. A drain waits for that. */
  untilDrained(pod: Pod): Promise<void>
  /** The shutdown was cancelled. */
  resume(): void
}

const noAccessTimes = 1024
/** Only options of a single mount, because the filesystem is shared with snapshots and other pods. */
const optionFlags = new Map<string, number>([
  ['ro', mountFlags.readOnly],
  ['noexec', mountFlags.noExec],
  ['nosuid', mountFlags.noSuid],
  ...['nodev', 'noatime', 'nodiratime', 'rw', 'defaults'].map((always): [string, number] => [always, 0]),
])

export function flagsOf(options: readonly string[]): number {
  let flags = mountFlags.noDev | noAccessTimes
  for (const option of options.flatMap((list) => list.split(','))) {
    const flag = optionFlags.get(option)
    if (flag === undefined) {
      const allowed = [...optionFlags.keys()].join(', ')
      throw new Error(
        `the mount option "${option}" is not supported: change the PV's mountOptions to some of ${allowed}`,
      )
    }
    flags |= flag
  }
  return flags
}

/**
 * Bind-mounts replicated volumes for pods, where a kubelet puts CSI volumes. The mount table is the list of a volume's users,
 * so that list is also correct right after a restart.
 */
export class ReplicatedMounts {
  provider: VolumeProvider | undefined
  readonly #podsDirectory: string
  readonly #kubeletPods: string
  #mounts: { version: number; paths: string[] } | undefined

  constructor({ directory, kubelet }: { directory: string; kubelet: { path: string } }) {
    this.#podsDirectory = directory
    this.#kubeletPods = join(kubelet.path, 'pods')
  }

  async mount(uid: string, { metadata, spec }: PersistentVolume, isReadOnly: boolean): Promise<VolumePath> {
    const name = metadata!.name!
    if (spec!.csi!.volumeHandle !== name) throw new Error(`PV ${name} must have the same name as its volumeHandle`)
    if (spec!.volumeMode === 'Block') throw new Error('copied and mirrored volumes do not support volumeMode Block')
    const flags = flagsOf(spec!.mountOptions ?? []) | (isReadOnly ? mountFlags.readOnly : 0)
    const path = this.#targetOf(uid, name)
    if (!isMounted(path)) await this.#bind(uid, name, spec!.accessModes?.includes('ReadWriteOncePod'))
    // Also for an existing mount, because the agent may have stopped between the two steps.
    mount('', path, '', mountFlags.remount | mountFlags.bind | flags)
    const readOnly = (flags & mountFlags.readOnly) !== 0
    const usage = async () => this.provider?.usageOf(name)
    const imageTop = () => dirname(this.#requireProvider(name).pathOf(name))
    return { path, readOnly, isRemote: true, isReplicated: true, usage, imageTop }
  }

  /** The UIDs of the pods that have the volume mounted. */
  podsOf(volume: string): string[] {
    const version = mountTableVersion()
    if (this.#mounts?.version !== version) this.#mounts = { version, paths: mountsBelow([this.#kubeletPods]) }
    return this.#mounts.paths.flatMap((path) => {
      const uid = path.slice(this.#kubeletPods.length).split('/')[1]!
      return path === this.#targetOf(uid, volume) ? uid : []
    })
  }

  isUsedBy(uid: string): boolean {
    return existsSync(this.#markersOf(uid))
  }

  waitsForSpace(uid: string): boolean {
    return this.provider !== undefined && this.#volumesOf(uid).some((one) => this.provider!.waitsForSpace?.(one))
  }

  release(uid: string): void {
    for (const volume of this.#volumesOf(uid)) {
      const target = this.#targetOf(uid, volume)
      while (isMounted(target)) unmount(target)
      removeMountPoint(target, this.#kubeletPods)
      this.provider?.usersChanged(volume)
    }
  }

  async #bind(uid: string, volume: string, isExclusive = false): Promise<void> {
    const provider = this.#requireProvider(volume)
    await requireResponsive(provider.pathOf(volume))
    const target = this.#targetOf(uid, volume)
    if (isMounted(target)) return
    // A pod with spec.nodeName has not passed the scheduler's check.
    if (isExclusive && this.podsOf(volume).length > 0)
      throw new Error('volume uses the ReadWriteOncePod access mode and is already in use by another pod')
    for (const folder of [join(this.#markersOf(uid), volume), target])
      mkdirSync(folder, { recursive: true, mode: 0o750 })
    // Asked again and mounted without a pause, so that a handover cannot begin in between.
    mount(provider.pathOf(volume), target, '', mountFlags.bind)
    // What is mounted inside a pod's volume must not appear in the image.
    mount('', target, '', mountFlags.private)
    mount('', target, '', mountFlags.shared)
    provider.usersChanged(volume)
  }

  #requireProvider(volume: string): VolumeProvider {
    if (!this.provider) throw new SetupError(`volume ${volume} is not available on this node yet`, 'waiting')
    return this.provider
  }

  #volumesOf(uid: string): string[] {
    return this.isUsedBy(uid) ? readdirSync(this.#markersOf(uid)) : []
  }

  #markersOf(uid: string): string {
    return join(this.#podsDirectory, uid, 'replicated-volumes')
  }

  #targetOf(uid: string, volume: string): string {
    return join(this.#kubeletPods, uid, 'volumes/kubernetes.io~csi', volume, 'mount')
  }
}
