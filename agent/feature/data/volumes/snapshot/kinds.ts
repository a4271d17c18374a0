/** The kinds of snapshot.storage.k8s.io/v1, as far as Skein reads and writes them. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { ObjectReference } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'

export const snapshotGroup = 'snapshot.storage.k8s.io'
export const snapshotApiVersion = `${snapshotGroup}/v1`

/** These names are those of Kubernetes' snapshot controller, so that either controller can continue the other's work. */
export const snapshotFinalizer = 'snapshot.storage.kubernetes.io/volumesnapshot-as-source-protection'
export const boundFinalizer = 'snapshot.storage.kubernetes.io/volumesnapshot-bound-protection'
export const contentFinalizer = 'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection'
export const releasedAnnotation = 'snapshot.storage.kubernetes.io/volumesnapshot-being-deleted'
export const defaultClassAnnotation = 'snapshot.storage.kubernetes.io/is-default-class'

export const userSnapshotPrefix = 'user-'

type DeletionPolicy = 'Delete' | 'Retain'

interface Readiness {
  readyToUse?: boolean
  /** Only other controllers set the time. */
  error?: { message?: string; time?: string }
}

export interface VolumeSnapshot extends KubernetesObject {
  spec: {
    source: { persistentVolumeClaimName?: string; volumeSnapshotContentName?: string }
    volumeSnapshotClassName?: string
  }
  status?: Readiness & { boundVolumeSnapshotContentName?: string; creationTime?: string; restoreSize?: string }
}

export interface VolumeSnapshotContent extends KubernetesObject {
  metadata?: ObjectMeta
  spec: {
    driver: string
    deletionPolicy: DeletionPolicy
    source: { volumeHandle?: string; snapshotHandle?: string }
    sourceVolumeMode?: string
    volumeSnapshotClassName?: string
    volumeSnapshotRef: ObjectReference
  }
  /** `creationTime` is in nanoseconds since 1970, and `restoreSize` in bytes. */
  status?: Readiness & { snapshotHandle?: string; creationTime?: number; restoreSize?: number }
}

export interface VolumeSnapshotClass extends KubernetesObject {
  driver: string
  deletionPolicy: DeletionPolicy
}

function refOf<T extends KubernetesObject>(kind: string, resource: string, namespaced = false): ResourceRef<T> {
  return { group: snapshotGroup, version: 'v1', resource, kind, namespaced }
}

export const volumeSnapshots = refOf<VolumeSnapshot>('VolumeSnapshot', 'volumesnapshots', true)
export const snapshotContents = refOf<VolumeSnapshotContent>('VolumeSnapshotContent', 'volumesnapshotcontents')
export const snapshotClasses = refOf<VolumeSnapshotClass>('VolumeSnapshotClass', 'volumesnapshotclasses')

/** A snapshot handle is VOLUME/SNAPSHOT. */
export function handleOf({ metadata, spec, status }: VolumeSnapshotContent): { volume: string; snapshot: string } {
  const handle = spec.source.snapshotHandle ?? status?.snapshotHandle
  const [volume = '', ...rest] = handle?.split('/') ?? [spec.source.volumeHandle, userSnapshotPrefix + metadata?.uid]
  return { volume, snapshot: rest.join('/') }
}

export function contentNameOf({ metadata, spec }: VolumeSnapshot): string {
  return spec.source.volumeSnapshotContentName ?? `snapcontent-${metadata?.uid}`
}

/** Only the content's side of a binding can be trusted, because tenants write the VolumeSnapshot. */
export function isBoundTo({ spec }: VolumeSnapshotContent, { metadata = {} }: VolumeSnapshot): boolean {
  const { namespace, name, uid } = spec.volumeSnapshotRef
  return namespace === metadata.namespace && name === metadata.name && uid === metadata.uid
}
