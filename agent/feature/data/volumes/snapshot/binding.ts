/** Binds a VolumeSnapshot to its content: the part of Kubernetes' snapshot controller, for Skein's driver only. Pure. */
import { timestamp } from '../../../../../api/object/time.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { formatQuantity } from '../../../../../api/schema/quantity.ts'
import {
  hasFinalizer,
  isDeleting,
  nameOf,
  withFinalizer,
  withMetadata,
  withoutFinalizer,
} from '../../../../control/object/meta.ts'
import {
  boundFinalizer,
  contentFinalizer,
  contentNameOf,
  defaultClassAnnotation,
  isBoundTo,
  releasedAnnotation,
  snapshotApiVersion,
  snapshotFinalizer,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  type VolumeSnapshotContent,
} from './kinds.ts'

export interface BindingFacts {
  snapshot: VolumeSnapshot
  content?: VolumeSnapshotContent
  /** The PV that is bound to the source PVC. */
  volume?: PersistentVolume
  classes: readonly VolumeSnapshotClass[]
  /** A PVC waits to be provisioned from the snapshot. */
  isAwaited: boolean
}

/** The next write. At most one field is set. */
export interface BindingStep {
  update?: VolumeSnapshot
  status?: VolumeSnapshot['status']
  createContent?: VolumeSnapshotContent
  updateContent?: VolumeSnapshotContent
  deleteContent?: VolumeSnapshotContent
}

export function nextBindingStep(facts: BindingFacts): BindingStep {
  const { snapshot, content, volume, classes } = facts
  const named = classes.find((one) => nameOf(one) === snapshot.spec.volumeSnapshotClassName)
  if ((content?.spec.driver ?? named?.driver ?? volume?.spec?.csi?.driver ?? volumeDriver) !== volumeDriver) return {}
  if (isDeleting(snapshot)) return release(facts)
  if (!content) return provision(facts, named)
  const reference = content.spec.volumeSnapshotRef
  const volumeSnapshotRef = { ...reference, uid: reference.uid || snapshot.metadata?.uid }
  const bound = { ...content, spec: { ...content.spec, volumeSnapshotRef } }
  if (!isBoundTo(bound, snapshot))
    return failed(snapshot, `the VolumeSnapshotContent ${nameOf(content)} belongs to another VolumeSnapshot`)
  if (!hasFinalizer(snapshot, snapshotFinalizer)) return { update: withFinalizer(snapshot, snapshotFinalizer) }
  if (!reference.uid) return { updateContent: bound }
  const { readyToUse = false, error, creationTime, restoreSize } = content.status ?? {}
  return {
    status: {
      boundVolumeSnapshotContentName: nameOf(content),
      readyToUse,
      ...(error && { error }),
      ...(creationTime && { creationTime: timestamp(Math.round(creationTime / 1e6)) }),
      ...(restoreSize && {
        restoreSize: formatQuantity({ nanos: BigInt(restoreSize) * 10n ** 9n, format: 'BinarySI' }),
      }),
    },
  }
}

function provision({ snapshot, volume, classes }: BindingFacts, named: VolumeSnapshotClass | undefined): BindingStep {
  const { source, volumeSnapshotClassName } = snapshot.spec
  const claim = source.persistentVolumeClaimName
  // Taking it again would pass off newer data as the old snapshot.
  if (!claim || snapshot.status?.boundVolumeSnapshotContentName)
    return failed(snapshot, `the VolumeSnapshotContent ${contentNameOf(snapshot)} does not exist`)
  if (!volume) return failed(snapshot, `the PVC ${claim} does not exist or is not bound yet`)
  if (volume.spec?.csi?.driver !== volumeDriver)
    return failed(snapshot, `the PVC ${claim} is neither copied nor mirrored: see skein volumes convert`)
  if (!volumeSnapshotClassName) {
    const [only, ...others] = classes.filter(isDefaultClass)
    if (!only || others.length > 0)
      return failed(snapshot, `${volumeDriver} has no single default class: set spec.volumeSnapshotClassName`)
    return { update: { ...snapshot, spec: { source, volumeSnapshotClassName: nameOf(only) } } }
  }
  if (!named) return failed(snapshot, `the VolumeSnapshotClass ${volumeSnapshotClassName} does not exist`)
  if (!hasFinalizer(snapshot, snapshotFinalizer)) return { update: withFinalizer(snapshot, snapshotFinalizer) }
  const { namespace, name, uid } = snapshot.metadata!
  return {
    createContent: {
      apiVersion: snapshotApiVersion,
      kind: 'VolumeSnapshotContent',
      metadata: { name: contentNameOf(snapshot), finalizers: [contentFinalizer] },
      spec: {
        driver: volumeDriver,
        deletionPolicy: named.deletionPolicy,
        source: { volumeHandle: nameOf(volume) },
        sourceVolumeMode: 'Filesystem',
        volumeSnapshotClassName,
        volumeSnapshotRef: { apiVersion: snapshotApiVersion, kind: 'VolumeSnapshot', namespace, name, uid },
      },
    },
  }
}

function release({ snapshot, content, isAwaited }: BindingFacts): BindingStep {
  if (content && isBoundTo(content, snapshot)) {
    if (isAwaited && content.status?.readyToUse && !isDeleting(content)) return {}
    const annotations = content.metadata?.annotations
    if (!annotations?.[releasedAnnotation])
      return { updateContent: withMetadata(content, { annotations: { ...annotations, [releasedAnnotation]: 'yes' } }) }
    if (content.spec.deletionPolicy === 'Delete') return isDeleting(content) ? {} : { deleteContent: content }
  }
  const finalizer = [snapshotFinalizer, boundFinalizer].find((one) => hasFinalizer(snapshot, one))
  return finalizer ? { update: withoutFinalizer(snapshot, finalizer) } : {}
}

export function isDefaultClass({ driver, metadata }: VolumeSnapshotClass): boolean {
  return driver === volumeDriver && metadata?.annotations?.[defaultClassAnnotation] === 'true'
}

function failed({ status }: VolumeSnapshot, message: string): BindingStep {
  return { status: { ...status, readyToUse: false, error: { message } } }
}
