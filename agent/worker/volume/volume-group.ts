import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { applyFsGroup } from './filesystem/fs-group.ts'

/**
 * Applies a pod's fsGroup to a persistent volume, once for each pod. While a running pod with the same group uses the
 * volume, the files keep the modes that it gave them, unless a pod with another group has taken the volume since.
 */
export async function applyFsGroupOnce(
  pod: Pod,
  volume: { name: string; path: string },
  podsDirectory: string,
  runningPods: () => Pod[] = () => [],
): Promise<void> {
  const { fsGroup, fsGroupChangePolicy } = pod.spec!.securityContext ?? {}
  const markerOf = ({ metadata }: Pod): string => join(podsDirectory, metadata!.uid!, 'volumes-grouped', volume.name)
  if (fsGroup === undefined || existsSync(markerOf(pod))) return
  const isShared = runningPods().some(
    (other) => other.spec!.securityContext?.fsGroup === fsGroup && existsSync(markerOf(other)),
  )
  await applyFsGroup(volume.path, fsGroup, isShared ? 'OnRootMismatch' : fsGroupChangePolicy)
  await mkdir(markerOf(pod), { recursive: true, mode: 0o750 })
}
