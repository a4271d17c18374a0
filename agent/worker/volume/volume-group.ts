import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { DriverOptions } from './driver/driver-options.ts'
import { applyFsGroup } from './filesystem/fs-group.ts'

const slowPassMs = 10_000

/**
 * Applies a pod's fsGroup to a persistent volume, once for each pod. While a running pod with the same group uses the
 * volume, the files keep the modes that it gave them, unless a pod with another group has taken the volume since.
 */
export async function applyFsGroupOnce(
  pod: Pod,
  volume: { name: string; path: string },
  podsDirectory: string,
  { events, nodeName, runningPods = () => [] }: Pick<DriverOptions, 'events' | 'nodeName'> & { runningPods?(): Pod[] },
): Promise<void> {
  const { fsGroup, fsGroupChangePolicy } = pod.spec!.securityContext ?? {}
  const markerOf = ({ metadata }: Pod): string => join(podsDirectory, metadata!.uid!, 'volumes-grouped', volume.name)
  if (fsGroup === undefined || existsSync(markerOf(pod))) return
  const isShared = runningPods().some(
    (other) => other.spec!.securityContext?.fsGroup === fsGroup && existsSync(markerOf(other)),
  )
  const slow = setTimeout(() => {
    const advice =
      fsGroupChangePolicy === 'OnRootMismatch' ? '' : ': set fsGroupChangePolicy to OnRootMismatch to do it only once'
    const message = `Applying fsGroup to the files of volume ${volume.name} takes more than ${slowPassMs / 1000} s${advice}`
    const reason = 'VolumePermissionChangeInProgress'
    events.record({ object: pod, type: 'Warning', reason, message, component: 'kubelet', host: nodeName })
  }, slowPassMs)
  await applyFsGroup(volume.path, fsGroup, isShared ? 'OnRootMismatch' : fsGroupChangePolicy).finally(() =>
    clearTimeout(slow),
  )
  await mkdir(markerOf(pod), { recursive: true, mode: 0o750 })
}
