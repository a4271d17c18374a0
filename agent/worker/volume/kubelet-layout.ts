/**
 * Add-ons look for a pod's volumes in the kubelet's directory. emptyDir and local volumes are stored elsewhere, so they
 * are bind-mounted there. Containers use the original paths.
 */

import { mkdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { isMountPoint } from '../../../mesh/removal/mount-id.ts'
import { mount, mountFlags } from '../host/mount.ts'
import { localDeviceFolder } from './local-device/local-device.ts'

export const emptyDirFolder = (kubelet: string, uid: string): string =>
  join(kubelet, 'pods', uid, 'volumes/kubernetes.io~empty-dir')

/** Returns false if the target is already mounted. */
function bind(source: string, target: string): boolean {
  mkdirSync(target, { recursive: true, mode: 0o750 })
  if (isMountPoint(target)) return false
  mount(source, target, '', mountFlags.bind)
  return true
}

export class KubeletLayout {
  readonly #kubelet: string

  constructor(kubelet: string) {
    this.#kubelet = kubelet
  }

  /** Velero's node agent expects a directory for every running pod. */
  addPod(uid: string): void {
    mkdirSync(join(this.#kubelet, 'pods', uid), { recursive: true, mode: 0o750 })
  }

  addEmptyDir(uid: string, name: string, source: string): void {
    bind(source, join(emptyDirFolder(this.#kubelet, uid), name))
  }

  addLocalVolume(uid: string, name: string, source: string): void {
    const target = join(localDeviceFolder(this.#kubelet, uid), name)
    if (!bind(source, target)) return
    // Otherwise unmounting it would also unmount a disk that was mounted below the source meanwhile.
    mount('', target, '', mountFlags.private)
    // Velero's data mover mounts this path with propagation, which containerd refuses for a private mount.
    mount('', target, '', mountFlags.shared)
  }

  /** Call this after the pod's volumes are unmounted. */
  removePod(uid: string): void {
    try {
      rmdirSync(join(this.#kubelet, 'pods', uid))
    } catch {
      // It was removed with its last volume, or holds a driver's data.
    }
  }
}
