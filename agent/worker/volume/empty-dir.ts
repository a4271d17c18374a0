import { chmod, chown, mkdir } from 'node:fs/promises'
import type { EmptyDirVolumeSource, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { isMountPoint } from '../../../mesh/removal/mount-id.ts'
import { pageSizeOf } from '../host/huge-pages.ts'
import { mount, mountFlags } from '../host/mount.ts'
import { podCpuAndMemory, wholeUnits } from '../model/resources.ts'
import { mountTmpfs } from './filesystem/tmpfs.ts'

/** A volume in memory cannot hold more than its pod or the node may use. Upstream: calculateEmptyDirMemorySize. */
function sizeBytesOf(pod: Pod, { medium, sizeLimit }: EmptyDirVolumeSource, nodeMemory?: string): number | undefined {
  const ofMemory = medium === 'Memory' ? [podCpuAndMemory(pod).memoryLimitBytes, wholeUnits(nodeMemory)] : []
  const limits = [wholeUnits(sizeLimit), ...ofMemory].flatMap((bytes) => bytes || [])
  return limits.length > 0 ? Math.min(...limits) : undefined
}

/** `nodeMemory` is the node's allocatable memory. */
export async function createEmptyDir(
  directory: string,
  pod: Pod,
  source: EmptyDirVolumeSource,
  nodeMemory?: string,
): Promise<void> {
  const { medium = '' } = source
  const isMade = (await mkdir(directory, { recursive: true })) !== undefined
  const isMounted = medium !== '' && mountMedium(directory, pod, medium, sizeBytesOf(pod, source, nodeMemory))
  if (!isMade && !isMounted) return
  const group = pod.spec!.securityContext?.fsGroup
  if (group !== undefined) await chown(directory, 0, group)
  // A memory-backed emptyDir is sticky, like the tmpfs that the kubelet mounts.
  await chmod(directory, 0o777 | (group === undefined ? 0 : 0o2000) | (medium === 'Memory' ? 0o1000 : 0))
}

/** False where it is mounted already. */
function mountMedium(directory: string, pod: Pod, medium: string, sizeBytes: number | undefined): boolean {
  const options = sizeBytes ? `mode=0777,size=${sizeBytes}` : 'mode=0777'
  if (medium === 'Memory') return mountTmpfs(directory, options)
  if (!/^HugePages(-|$)/.test(medium)) throw new Error(`medium ${medium} is not known: expected Memory or HugePages`)
  if (isMountPoint(directory)) return false
  mount(
    'nodev',
    directory,
    'hugetlbfs',
    mountFlags.noSuid | mountFlags.noDev,
    `${options},pagesize=${pageSizeOf(medium, pod)}`,
  )
  return true
}
