import { existsSync, readdirSync, statSync } from 'node:fs'
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Container, Pod, VolumeMount } from '../../../api/schema/generated/types/core-v1.ts'
import { hostAliases, hostsFile } from '../container-config/dns.ts'
import { SecurityError } from '../container-config/security-error.ts'
import { bindTree } from '../host/mount.ts'
import { expandStrict } from '../model/variable-expansion.ts'
import type { Device, Mount } from '../runtime/cri-types.ts'
import { MountPropagation } from '../runtime/generated/cri/api_pb.ts'
import { requireResponsive } from './filesystem/mount-point.ts'
import { bindSubPath, createMountPoint, releaseSubPath } from './filesystem/sub-path.ts'
import type { VolumePaths } from './pod-volumes.ts'
import { bindRemoteSubPath } from './remote-files.ts'
import { subPathRoot } from './replicated/file-server-state.ts'
import { isShareMount } from './share-mounts.ts'

export interface MountSettings {
  attempt: number
  /** The pod's folder on the host. */
  directory: string
  volumes: VolumePaths
  environment: ReadonlyMap<string, string>
  podIPs: readonly string[]
  name: { hostname: string; fqdn?: string }
}

const propagations: Record<string, MountPropagation> = {
  HostToContainer: MountPropagation.PROPAGATION_HOST_TO_CONTAINER,
  Bidirectional: MountPropagation.PROPAGATION_BIDIRECTIONAL,
}

/** Not all that upstream's API refuses was refused when a pod was stored. */
function propagationOf(container: Container, { mountPropagation }: VolumeMount) {
  if (mountPropagation === 'Bidirectional' && !container.securityContext?.privileged)
    throw new SecurityError('Bidirectional mount propagation is available only to privileged containers')
  return propagations[mountPropagation ?? ''] ?? MountPropagation.PROPAGATION_PRIVATE
}

/** The directory with one mount per subPath and container instance. */
export const subPathsOf = (directory: string, volume: string, container: string): string =>
  join(directory, 'volume-subpaths', volume, container)

/** Unmounts and removes the subPaths of one run of a container. The volumes below are left alone. */
export function releaseSubPaths(directory: string, container: string, attempt: number): void {
  for (const volume of namesIn(join(directory, 'volume-subpaths'))) {
    const targets = subPathsOf(directory, volume, container)
    const own = namesIn(targets).filter((name) => name.startsWith(`${attempt}-`))
    for (const name of own) releaseSubPath(join(targets, name))
  }
}

const namesIn = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory) : [])

/** Where a container's termination message lies on the host. */
export function terminationLog(directory: string, container: string, attempt: number): string {
  return join(directory, 'containers', container, String(attempt))
}

/** A container's mounts: its volumes, /etc/hosts and the termination message file. */
export async function containerMounts(pod: Pod, container: Container, settings: MountSettings): Promise<Mount[]> {
  const { volumes, directory, environment, attempt } = settings
  const mounts: Mount[] = []
  // A start that failed left its own.
  releaseSubPaths(directory, container.name, attempt)
  for (const [index, volumeMount] of (container.volumeMounts ?? []).entries()) {
    const { name, mountPath, subPath, subPathExpr, readOnly = false } = volumeMount
    const volume = volumes.get(name)
    if (!volume) throw new Error(`container ${container.name} mounts volume "${name}", which the pod does not have`)
    if (volume.isBlock) throw new Error(`volume ${name} has volumeMode Block, but is specified in volumeMounts`)
    const followsHost = volume.followsHost && !volumeMount.recursiveReadOnly && pod.spec!.hostUsers !== false
    const propagation = propagationOf(
      container,
      followsHost ? { mountPropagation: 'HostToContainer', ...volumeMount } : volumeMount,
    )
    const below = subPathExpr ? expandStrict(subPathExpr, environment) : subPath
    const target = join(subPathsOf(directory, name, container.name), `${attempt}-${index}`)
    if (volume.isRemote && (below || volumeMount.recursiveReadOnly || pod.spec!.hostUsers === false))
      await requireResponsive(volume.path)
    const bind = isShareMount(volume.path) ? bindRemoteSubPath : bindSubPath
    const path = below ? await bind(subPathRoot(volume, below, container), below, target) : volume.path
    const hostPath = bindReadOnly(
      path,
      volumeMount,
      join(subPathsOf(directory, '..read-only', container.name), `${attempt}-${index}`),
    )
    mounts.push({ hostPath, containerPath: mountPath, readonly: readOnly || volume.readOnly, propagation })
  }
  if (!mounts.some((mount) => mount.containerPath === '/etc/hosts')) mounts.push(await hostsMount(pod, settings))
  const log = terminationLog(directory, container.name, attempt)
  await mkdir(dirname(log), { recursive: true, mode: 0o750 })
  // Any user of the container may leave a message.
  await writeFile(log, '', { mode: 0o666 })
  await chmod(log, 0o666)
  mounts.push({ hostPath: log, containerPath: container.terminationMessagePath ?? '/dev/termination-log' })
  return mounts
}

/** The runtime itself makes a mount read-only at its top alone. Where it may be without, so it stays when it cannot be. */
function bindReadOnly(path: string, { readOnly, recursiveReadOnly }: VolumeMount, target: string): string {
  if (!readOnly || !recursiveReadOnly || recursiveReadOnly === 'Disabled') return path
  createMountPoint(target, statSync(path).isDirectory())
  try {
    bindTree(path, target, { isReadOnly: true })
    return target
  } catch (error) {
    if (recursiveReadOnly === 'Enabled') throw error
    releaseSubPath(target)
    return path
  }
}

/** A container's raw block volumes. Upstream: makeBlockVolumes. */
export function containerDevices({ name: container, volumeDevices = [] }: Container, volumes: VolumePaths): Device[] {
  return volumeDevices.map(({ name, devicePath }) => {
    const volume = volumes.get(name)
    if (!volume) throw new Error(`container ${container} uses volume "${name}", which the pod does not have`)
    if (!volume.isBlock) throw new Error(`volume ${name} has volumeMode Filesystem, but is specified in volumeDevices`)
    return { containerPath: devicePath, hostPath: volume.path, permissions: volume.readOnly ? 'r' : 'mrw' }
  })
}

async function hostsMount(pod: Pod, { directory, podIPs, name }: MountSettings): Promise<Mount> {
  const file = join(directory, 'etc-hosts')
  if (pod.spec!.hostNetwork) {
    const own = existsSync('/etc/hosts') ? await readFile('/etc/hosts', 'utf8') : ''
    await writeFile(file, own + hostAliases(pod), { mode: 0o644 })
  } else await writeFile(file, hostsFile(pod, podIPs, name), { mode: 0o644 })
  return { hostPath: file, containerPath: '/etc/hosts' }
}
