/** The NFS mounts of shared volumes. Only child processes access them, because their server may be unreachable. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NFSVolumeSource, PersistentVolume, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { withHostName } from '../../../mesh/program/host-name.ts'
import { tryProgram } from '../../../mesh/program/program.ts'
import { mountsBelow } from '../host/mount.ts'
import { SetupError } from './driver/setup-error.ts'
import type { VolumePath, VolumeUsage } from './driver/volume-path.ts'
import { isMounted, removeMountPoint } from './filesystem/mount-point.ts'
import { mountNfs } from './nfs.ts'
import { flagsOf } from './replicated/replicated-mounts.ts'

/** What the worker needs of the feature that serves shared volumes. */
export interface ShareProvider {
  isShared(volume: string): boolean
  /** Resolves once this node's connections lead to the volume's server. */
  sourceOf(volume: string): Promise<NFSVolumeSource & { options: string[] }>
  usageOf(volume: string): Promise<VolumeUsage | undefined>
  /** On all nodes, without terminating pods. */
  runningClients(volume: string): Pod[]
  mounted(): void
}

export interface ShareMount {
  uid: string
  volume: string
  path: string
}

const folder = 'volumes/skein.local~share'
/** A server that is starting refuses connections. The pod's own back-off would grow to minutes. */
const mountPatienceMs = 20_000
const responseMs = 5000
/** An exiting process sends its remaining writes in several batches. */
const abortRounds = 5

/** Since Linux 6.19. NFS-Ganesha 6.5 rejects the whole request that asks for one, so that `stat` fails with EREMOTEIO. */
const directoryDelegations = '/sys/module/nfsv4/parameters/directory_delegations'

export const isShareMount = (path: string): boolean => path.includes(`/${folder}/`)

/** `broken`: the server responds with an error, as it does after a promotion with loss. */
export async function probeMount(path: string, timeoutMs: number): Promise<'working' | 'broken' | 'silent'> {
  const { exitCode } = await tryProgram(['stat', '-f', path], { timeoutMs })
  return exitCode === null ? 'silent' : exitCode === 0 ? 'working' : 'broken'
}

export class ShareMounts {
  provider: ShareProvider | undefined
  readonly #pods: string

  constructor(kubeletDirectory: string) {
    this.#pods = join(kubeletDirectory, 'pods')
  }

  has(uid: string, volume: string): boolean {
    return this.#volumesOf(uid).includes(volume) && isMounted(this.#targetOf(uid, volume))
  }

  list(): ShareMount[] {
    return mountsBelow([this.#pods]).flatMap((path) => {
      const [, uid = '', , , volume = ''] = path.slice(this.#pods.length).split('/')
      return path === this.#targetOf(uid, volume) ? { uid, volume, path } : []
    })
  }

  async mount(pod: Pod, { metadata, spec }: PersistentVolume, isReadOnly: boolean): Promise<VolumePath> {
    const [uid, name] = [pod.metadata!.uid!, metadata!.name!]
    if (spec!.csi!.volumeHandle !== name) throw new Error(`PV ${name} must have the same name as its volumeHandle`)
    const given = (spec!.mountOptions ?? []).flatMap((list) => list.split(','))
    // It throws for an option that replicated volumes do not support.
    flagsOf(given)
    const readOnly = isReadOnly || given.includes('ro')
    // Each pod gets a filesystem of its own in the kernel, so that `abortIfSilent` spares the others.
    const own = ['nosharecache', 'nodev', ...given.filter((one) => one.startsWith('no')), readOnly ? 'ro' : 'rw']
    const path = this.#targetOf(uid, name)
    for (const endMs = performance.now() + mountPatienceMs; !this.has(uid, name);) {
      if (!this.provider) throw new SetupError(`volume ${name} is not available on this node yet`, 'waiting')
      const source = await this.provider.sourceOf(name)
      try {
        // The server takes two clients with one host name for the same client, and grants both the same lock.
        await mountNfs(source, [...source.options, ...own], path, await withHostName(pod.spec!.nodeName!))
        this.provider.mounted()
      } catch (error) {
        const message = `its file server cannot be mounted (see skein health): ${(error as Error).message}`
        if (performance.now() > endMs) throw new Error(message)
        await Bun.sleep(1000)
      }
    }
    if (existsSync(directoryDelegations)) writeFileSync(directoryDelegations, 'N')
    return { path, readOnly, isRemote: true, usage: async () => this.provider?.usageOf(name) }
  }

  /** Fails the pod's waiting requests to servers that do not respond. Even a killed process would wait for its writes. */
  async abortIfSilent(uid: string): Promise<void> {
    const abort = async (volume: string): Promise<void> => {
      const path = this.#targetOf(uid, volume)
      if (!isMounted(path) || (await probeMount(path, responseMs)) !== 'silent') return
      for (let round = 0; round < abortRounds; round++) {
        // It unmounts a copy, so that the mount remains for the next round.
        await tryProgram(['unshare', '--mount', 'umount', '-f', '-l', '-i', '-c', path], { timeoutMs: responseMs })
        await Bun.sleep(200)
      }
    }
    await Promise.all(this.#volumesOf(uid).map(abort))
  }

  /** Call it when the pod's processes have exited. */
  async release(uid: string): Promise<void> {
    await this.abortIfSilent(uid)
    for (const volume of this.#volumesOf(uid)) {
      const path = this.#targetOf(uid, volume)
      // The mount is detached at once. The kernel may then need a minute to give up its session with a dead server.
      if (isMounted(path)) await tryProgram(['umount', '-l', '-i', '-c', path], { timeoutMs: responseMs })
      removeMountPoint(path, this.#pods)
    }
  }

  #volumesOf(uid: string): string[] {
    const path = join(this.#pods, uid, folder)
    return existsSync(path) ? readdirSync(path) : []
  }

  /** Backup tools look for a CSI volume at `volumes/PLUGIN/NAME/mount`. */
  #targetOf(uid: string, volume: string): string {
    return join(this.#pods, uid, folder, volume, 'mount')
  }
}
