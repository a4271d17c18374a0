import { existsSync, lstatSync, mkdirSync, readdirSync, realpathSync, rmdirSync, rmSync, symlinkSync } from 'node:fs'
import { basename, join, normalize } from 'node:path'
import { isMountPoint } from '../../../mesh/removal/mount-id.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { mountsBelow, shareMounts, unmount, unmountBelow } from '../host/mount.ts'

/** The path that drivers' manifests expect. */
export const kubeletPath = '/var/lib/kubelet'

/** What drivers expect to find in it, and all that a node uses of it. */
const folders = ['plugins', 'plugins_registry', 'pods', 'device-plugins', 'pod-resources']

/** A kubelet writes one of them at its first start. */
const kubeletMarks = ['cpu_manager_state', 'memory_manager_state', 'config.yaml']

/**
 * The directory that a node shares with its drivers. It is /var/lib/kubelet, unless a kubelet or other nodes run on the
 * same machine; then pods get a private directory mounted at that path. `kubelet` in the worker's directory is that
 * directory or a link to /var/lib/kubelet, which records the choice.
 */
export class KubeletDirectory {
  /** On the host, resolved. */
  readonly path: string

  /** @param hostDirectory the machine's; undefined where several nodes run on it */
  constructor(dataDirectory: string, hostDirectory: string | undefined) {
    const entry = join(dataDirectory, 'kubelet')
    if (!existsSync(entry)) {
      // A link to what has been removed.
      rmSync(entry, { force: true })
      if (hostDirectory !== undefined && take(hostDirectory)) symlinkSync(hostDirectory, entry)
    }
    for (const name of folders) mkdirSync(join(entry, name), { recursive: true, mode: 0o750 })
    this.path = realpathSync(entry)
  }

  /** Where a path lies on the host that a manifest or a driver names. */
  onHost(path: string): string {
    const below = belowKubelet(path)
    return below === undefined ? path : join(this.path, below)
  }

  /** Whether the volumes of all pods are mounted below this host path. */
  holdsVolumes(path: string): boolean {
    return [this.path, join(this.path, 'pods')].includes(path)
  }

  /** Like `onHost`, for a pod that mounts the path: what a driver mounts there has to show on the host. */
  forPod(path: string): string {
    const onHost = this.onHost(path)
    if (`${normalize(onHost)}/`.startsWith(`${this.path}/`)) shareMounts(this.path)
    return onHost
  }
}

/** Undefined for other paths, and for what is the machine's in any case, such as profiles of seccomp. */
function belowKubelet(path: string): string | undefined {
  const plain = `${normalize(path)}/`
  if (!plain.startsWith(`${kubeletPath}/`)) return undefined
  const names = plain.slice(kubeletPath.length).split('/').filter(Boolean)
  return names.length === 0 || folders.includes(names[0]!) ? names.join('/') : undefined
}

const hasKubelet = (directory: string) => kubeletMarks.some((name) => existsSync(join(directory, name)))

function take(directory: string): boolean {
  if (hasKubelet(directory)) return false
  try {
    mkdirSync(join(directory, 'plugins'), { recursive: true, mode: 0o750 })
    return true
  } catch {
    // A system that cannot be written there.
    return false
  }
}

/**
 * Called after all pods have terminated: unmounts the drivers' mounts, and removes the directories that hold no data.
 */
export function cleanKubeletDirectory(dataDirectory: string): void {
  const entry = join(dataDirectory, 'kubelet')
  if (!existsSync(entry)) return
  const path = realpathSync(entry)
  // One that came after this node.
  if (hasKubelet(path)) return
  const own = folders.map((name) => join(path, name)).filter((folder) => existsSync(folder))
  unmountBelow(own)
  for (const folder of own.filter(isHollow)) new OwnDirectory(path).removeSync(folder)
  // Bound upon itself by `shareMounts`, where a disk that somebody has mounted is another device.
  const isBound = isMountPoint(path) && lstatSync(path).dev === lstatSync(join(path, '..')).dev
  if (isBound && mountsBelow([path]).length === 0) unmount(path)
  if (!isMountPoint(path) && readdirSync(path).length === 0) rmdirSync(path)
}

/** Nothing but folders, sockets and our own notes. Beside data even an empty folder may be needed. */
function isHollow(path: string): boolean {
  const stat = lstatSync(path)
  if (!stat.isDirectory()) return stat.isSocket() || basename(path) === 'vol_data.json'
  return !isMountPoint(path) && readdirSync(path).every((name) => isHollow(join(path, name)))
}
