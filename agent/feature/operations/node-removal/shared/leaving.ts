import { isPinnedTo } from '../../../../../api/object/pinned-volume.ts'
import { bindMountKindOf } from '../../../../../api/schema/bind-mount.ts'
import type { PersistentVolume, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'

const ownerOf = ({ metadata }: Pod) => metadata?.ownerReferences?.find(({ controller }) => controller)
/** No controller would replace it. */
export const isBare = (pod: Pod): boolean => !ownerOf(pod) && !pod.metadata?.deletionTimestamp
export const podText = ({ metadata }: Pod) => `pod ${metadata?.namespace}/${metadata?.name}`

/** DaemonSet pods, static pods and finished pods stay until the Node object is deleted. */
export function hasToLeave(pod: Pod): boolean {
  if (ownerOf(pod)?.kind === 'DaemonSet' || pod.metadata?.annotations?.['kubernetes.io/config.mirror']) return false
  return pod.metadata?.deletionTimestamp !== undefined || !['Succeeded', 'Failed'].includes(pod.status?.phase ?? '')
}

/** What a drain cannot move to another node, one phrase for each pod and volume. */
export function immovable(node: string, leaving: Pod[], volumes: PersistentVolume[]): string[] {
  const bare = leaving.filter(isBare)
  const claims = volumes.flatMap((volume) =>
    isPinnedTo(volume, node) && volume.status?.phase !== 'Released' && !bindMountKindOf(volume)
      ? (volume.spec?.claimRef ?? [])
      : [],
  )
  return [
    ...claims.map(({ namespace, name }) => `the local volume of PVC ${namespace}/${name}`),
    ...bare.map((pod) => `${podText(pod)} (no controller would replace it)`),
  ]
}

/** These do not stop a removal, because their data is in the user's own directories. */
export function bindMountWarnings(node: string, volumes: PersistentVolume[]): string[] {
  return volumes
    .filter((volume) => bindMountKindOf(volume) && isPinnedTo(volume, node))
    .map(
      ({ spec }) =>
        `the bind mount ${spec?.local?.path} of the Compose project ${spec?.claimRef?.namespace} stays on ${node}, and may have data that is in no backup: copy it before you erase that server`,
    )
}
