import { existsSync, statSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { DriverOptions } from './driver/driver-options.ts'
import { applyFsGroup } from './filesystem/fs-group.ts'

const slowPassMs = 10_000

export type GroupOptions = Pick<DriverOptions, 'events' | 'nodeName'> & { runningPods?(): Pod[] }

/** How to read and change the group of a volume's files. */
export interface FileAccess {
  groupOf(path: string): Promise<number>
  apply: typeof applyFsGroup
}

/** The namespace and name of a pod's Deployment, which its ReplicaSet's name begins with. */
function deploymentOf({ metadata }: Pod): string | undefined {
  const owner = metadata!.ownerReferences?.find(({ controller, kind }) => controller && kind === 'ReplicaSet')
  const suffix = `-${hashOf({ metadata })}`
  return owner?.name.endsWith(suffix) ? `${metadata!.namespace}/${owner.name.slice(0, -suffix.length)}` : undefined
}

const hashOf = ({ metadata }: Pod): string | undefined => metadata!.labels?.['pod-template-hash']

const isRollingUpdate = (from: Pod, to: Pod): boolean =>
  deploymentOf(to) !== undefined && deploymentOf(from) === deploymentOf(to) && hashOf(from) !== hashOf(to)

/**
 * Applies a pod's fsGroup to a persistent volume, once for each pod. The files are left alone while they have the group
 * of a running pod, which could otherwise lose its access. A pod that the new pod is to replace has no such protection,
 * because it runs until the new pod is ready.
 */
export async function applyFsGroupOnce(
  pod: Pod,
  volume: { name: string; path: string; remote?: FileAccess },
  podsDirectory: string,
  { events, nodeName, runningPods = () => [] }: GroupOptions,
): Promise<void> {
  const { fsGroup, fsGroupChangePolicy } = pod.spec!.securityContext ?? {}
  const markerOf = ({ metadata }: Pod): string => join(podsDirectory, metadata!.uid!, 'volumes-grouped', volume.name)
  if (fsGroup === undefined || existsSync(markerOf(pod))) return
  const warn = (reason: string, message: string): void =>
    events.record({ object: pod, type: 'Warning', reason, message, component: 'kubelet', host: nodeName })
  const gid = volume.remote ? await volume.remote.groupOf(volume.path) : statSync(volume.path).gid
  const user = runningPods().find(
    (other) =>
      other.spec!.securityContext?.fsGroup === gid &&
      (volume.remote || existsSync(markerOf(other))) &&
      !isRollingUpdate(other, pod),
  )
  if (user && gid !== fsGroup) {
    const message = `Volume ${volume.name} keeps the group ${gid} of the running pod ${user.metadata!.name}: give both pods the same fsGroup`
    warn('AlreadyMountedVolume', message)
  }
  const slow = setTimeout(() => {
    const advice =
      fsGroupChangePolicy === 'OnRootMismatch' ? '' : ': set fsGroupChangePolicy to OnRootMismatch to do it only once'
    const message = `Applying fsGroup to the files of volume ${volume.name} takes more than ${slowPassMs / 1000} s${advice}`
    warn('VolumePermissionChangeInProgress', message)
  }, slowPassMs)
  try {
    if (!user) await (volume.remote?.apply ?? applyFsGroup)(volume.path, fsGroup, fsGroupChangePolicy)
  } finally {
    clearTimeout(slow)
  }
  await mkdir(markerOf(pod), { recursive: true, mode: 0o750 })
}
