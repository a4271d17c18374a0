import { existsSync, lstatSync, mkdirSync, readdirSync, realpathSync, rmdirSync, rmSync, symlinkSync } from 'node:fs'
import { basename, join, normalize } from 'node:path'
import { isMountPoint } from '../../../mesh/removal/mount-id.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { mountsBelow, shareMounts, unmount, unmountBelow } from '../host/mount.ts'

/** As the manifests of drivers name it. */
export const kubeletPath = '/var/lib/kubelet'

/** What drivers expect to find in it, and all that a node uses of it. */
const folders = ['plugins', 'plugins_registry', 'pods', 'device-plugins', 'pod-resources']

/** A kubelet writes one of them at its first start. */
const kubeletMarks = ['cpu_manager_state', 'memory_manager_state', 'config.yaml']

/**
 * Where a node meets its drivers. That is /var/lib/kubelet itself, unless a kubelet or other nodes have the same machine:
 * then it is a folder of the node's own, which its pods get for that path. `kubelet` in the worker's directory is the one
 * or a link to the other, so that the choice is made once.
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

  /** The same for a pod that mounts it: what a driver mounts there has to show on the host. */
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

/** Once all pods have ended: unmounts what drivers have mounted, and removes the folders that hold no data. */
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
