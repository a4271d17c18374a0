/** How add-ons find and extend the embedded runtime. */

import { mkdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../framework/warning.ts'
import { cniAddOnUnused } from './warnings.ts'

/**
 * A link to the state directory, which contains containerd.sock. It links the directory, because a pod that mounts the
 * socket alone loses it when containerd restarts. /run/containerd is left to the host's own containerd and Docker.
 */
const stableDirectory = '/run/skein/containerd'

export function linkRuntimeSocket(stateDirectory: string): void {
  mkdirSync(dirname(stableDirectory), { recursive: true, mode: 0o700 })
  rmSync(stableDirectory, { force: true })
  symlinkSync(stateDirectory, stableDirectory)
}

export function unlinkRuntimeSocket(stateDirectory: string): void {
  try {
    if (readlinkSync(stableDirectory) === stateDirectory) rmSync(stableDirectory)
  } catch {
    // There is no link.
  }
}

/** Looks at pods instead of files, because Podman and earlier clusters also leave files in /etc/cni/net.d. */
export function cniWarnings(pods: readonly Pod[], cniDirectory: string): Warning[] {
  return pods.flatMap(({ metadata, spec }) => {
    const directories = (spec?.volumes ?? [])
      .flatMap(({ hostPath }) => (hostPath ? resolve('/', hostPath.path) : []))
      .filter((path) => path.endsWith('/cni/net.d') || path === cniDirectory)
    if (directories.length === 0 || directories.includes(cniDirectory)) return []
    return cniAddOnUnused({ pod: `${metadata!.namespace}/${metadata!.name}`, directory: directories[0]! })
  })
}
