/** A CSI volume as one pod uses it, and the paths and requests derived from it. Pure. Upstream: pkg/volume/csi. */
import { createHash } from 'node:crypto'
import type {
  CSIPersistentVolumeSource,
  CSIVolumeSource,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../api/schema/generated/types/core-v1.ts'
import type { CSIDriverSpec } from '../../../../api/schema/generated/types/storage-v1.ts'
import { kubeletPath } from '../../plugin/kubelet-directory.ts'
import { Ability, AccessMode } from '../../runtime/generated/plugin/csi_pb.ts'
import type { Driver } from './driver.ts'

export interface VolumeSpec {
  pod: Pod
  /** The name of the PersistentVolume, or of the inline volume. */
  name: string
  source: CSIPersistentVolumeSource
  readOnly: boolean
  /** The PV and the PVC are both absent for an inline volume. */
  volume?: PersistentVolume
  claim?: PersistentVolumeClaim
}

export const pluginPath = `${kubeletPath}/plugins/kubernetes.io/csi`

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')

export function inlineVolumeSpec(
  pod: Pod,
  name: string,
  { nodePublishSecretRef: secret, ...rest }: CSIVolumeSource,
): VolumeSpec {
  const { uid, namespace } = pod.metadata!
  const nodePublishSecretRef = secret && { name: secret.name, namespace }
  const source = { ...rest, nodePublishSecretRef, volumeHandle: `csi-${sha256(uid + name)}` }
  return { pod, name, source, readOnly: rest.readOnly ?? false }
}

export const isBlock = ({ volume }: VolumeSpec): boolean => volume?.spec?.volumeMode === 'Block'

export const lifecycleOf = ({ volume }: VolumeSpec) => (volume ? 'Persistent' : 'Ephemeral')

/** The paths as the driver sees them. They match the kubelet's, because drivers and backup tools parse them. */
export function pathsOf(use: VolumeSpec): { stagingPath: string; targetPath: string } {
  const { name, source, pod } = use
  const { uid } = pod.metadata!
  if (isBlock(use)) {
    const devices = `${pluginPath}/volumeDevices`
    return { stagingPath: `${devices}/staging/${name}`, targetPath: `${devices}/publish/${name}/${uid}` }
  }
  return {
    stagingPath: `${pluginPath}/${source.driver}/${sha256(source.volumeHandle)}/globalmount`,
    targetPath: `${kubeletPath}/pods/${uid}/volumes/kubernetes.io~csi/${name}/mount`,
  }
}

/** The staging path; empty if the driver does not stage the volume. */
export const stagingPathOf = (use: VolumeSpec, driver: Driver): string =>
  use.volume && driver.can(Ability.STAGE_UNSTAGE_VOLUME) ? pathsOf(use).stagingPath : ''

export function capabilityOf(use: VolumeSpec, driver: Driver) {
  const { accessModes, mountOptions: mountFlags } = use.volume?.spec ?? {}
  const accessMode = { mode: accessModeOf(accessModes?.[0], driver) }
  if (isBlock(use)) return { accessMode, block: {} }
  const group = driver.can(Ability.VOLUME_MOUNT_GROUP) ? use.pod.spec!.securityContext?.fsGroup : undefined
  return { accessMode, mount: { fsType: use.source.fsType, mountFlags, volumeMountGroup: group?.toString() } }
}

function accessModeOf(mode: string | undefined, driver: Driver): AccessMode {
  if (mode === 'ReadWriteMany') return AccessMode.MULTI_NODE_MULTI_WRITER
  if (mode === 'ReadOnlyMany') return AccessMode.MULTI_NODE_READER_ONLY
  if (!driver.can(Ability.SINGLE_NODE_MULTI_WRITER)) return AccessMode.SINGLE_NODE_WRITER
  return mode === 'ReadWriteOncePod' ? AccessMode.SINGLE_NODE_SINGLE_WRITER : AccessMode.SINGLE_NODE_MULTI_WRITER
}

export function podInfoOf(use: VolumeSpec): Record<string, string> {
  const { metadata, spec } = use.pod
  return {
    'csi.storage.k8s.io/pod.name': metadata!.name!,
    'csi.storage.k8s.io/pod.namespace': metadata!.namespace!,
    'csi.storage.k8s.io/pod.uid': metadata!.uid!,
    'csi.storage.k8s.io/serviceAccount.name': spec!.serviceAccountName ?? '',
    'csi.storage.k8s.io/ephemeral': String(use.volume === undefined),
  }
}

/** Whether the node, rather than the driver, must apply the pod's `fsGroup`. */
export function nodeAppliesFsGroup(use: VolumeSpec, { fsGroupPolicy }: CSIDriverSpec, driver: Driver): boolean {
  if (use.readOnly || isBlock(use) || fsGroupPolicy === 'None' || driver.can(Ability.VOLUME_MOUNT_GROUP)) return false
  const isOfOneNode = use.volume?.spec?.accessModes?.some((mode) => mode.startsWith('ReadWriteOnce')) ?? true
  return fsGroupPolicy === 'File' || (Boolean(use.source.fsType) && isOfOneNode)
}
