import { classChosenAnnotation, classDefaultedAnnotation } from '../../../api/object/site.ts'
import { protectedClassName } from '../../../api/object/volume-kind.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../api/schema/generated/types/storage-v1.ts'
import { compareQuantities } from '../../../api/schema/quantity.ts'
import { controllerOf, isDeleting, nameOf, namespaceOf, uidOf } from './meta.ts'
import { matchesNodeSelector } from './node-selector.ts'
import { labelPredicate } from './selector.ts'

/** Source: k8s.io/component-helpers/storage/volume/{pv_helpers,annotations}.go. */

export const bindCompletedAnnotation = 'pv.kubernetes.io/bind-completed'
export const boundByControllerAnnotation = 'pv.kubernetes.io/bound-by-controller'
export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node'
export const provisionerAnnotation = 'volume.kubernetes.io/storage-provisioner'
export const oldProvisionerAnnotation = 'volume.beta.kubernetes.io/storage-provisioner'
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by'
const classAnnotation = 'volume.beta.kubernetes.io/storage-class'
export const defaultClassAnnotation = 'storageclass.kubernetes.io/is-default-class'
export const localPathProvisioner = 'skein/local-path'
export const noProvisioner = 'kubernetes.io/no-provisioner'

/** The StorageClass name; '' means explicitly no class. */
export function classOf(object: PersistentVolume | PersistentVolumeClaim): string {
  return object.metadata?.annotations?.[classAnnotation] ?? object.spec?.storageClassName ?? ''
}

/** The default StorageClass: the newest one marked as default. */
export function defaultClass(classes: readonly StorageClass[]): StorageClass | undefined {
  const marked = classes.filter(({ metadata }) => metadata?.annotations?.[defaultClassAnnotation] === 'true')
  const age = ({ metadata }: StorageClass) => metadata?.creationTimestamp ?? ''
  return marked.sort((a, b) => (age(a) > age(b) ? -1 : age(a) < age(b) ? 1 : nameOf(a) < nameOf(b) ? -1 : 1))[0]
}

/** local-path always waits for a pod, whatever the class says, because only the scheduler can choose the node. */
export function waitsForConsumer(storageClass: StorageClass | undefined): boolean {
  const { volumeBindingMode, provisioner } = storageClass ?? {}
  return volumeBindingMode === 'WaitForFirstConsumer' || provisioner === localPathProvisioner
}

export function isProtectedByDefault(claim: PersistentVolumeClaim): boolean {
  return classOf(claim) === protectedClassName && claim.metadata?.annotations?.[classDefaultedAnnotation] === 'true'
}

/** Whether the PV's claimRef refers to this PVC. */
export function isReservedForClaim(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const ref = volume.spec?.claimRef
  return (
    ref !== undefined &&
    ref.name === nameOf(claim) &&
    ref.namespace === namespaceOf(claim) &&
    (ref.uid === undefined || ref.uid === '' || ref.uid === uidOf(claim))
  )
}

/** Whether the PV is completely bound to this PVC. */
export function isBoundTo(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return volume.spec?.claimRef?.uid === uidOf(claim) && isReservedForClaim(volume, claim)
}

/** Whether the PV is a local-path directory: its size is not enforced, and its data is lost with its node. */
export function isLocalPath({ metadata }: PersistentVolume): boolean {
  return metadata?.annotations?.[provisionedByAnnotation] === localPathProvisioner
}

/** Whether a lasting PVC has a folder that it is not known to have asked for. Release 0.6.0 also made folders in the class skein-protected. */
export function isFolderByDefault(claim: PersistentVolumeClaim, bound: PersistentVolume | undefined): boolean {
  if (!bound || !isLocalPath(bound) || isDeleting(claim) || controllerOf(claim)?.kind === 'Pod') return false
  const isChosen = claim.metadata?.annotations?.[classChosenAnnotation]
  return classOf(claim) === protectedClassName || (classOf(claim) === 'local-path' && !isChosen)
}

export function isOnNode(volume: PersistentVolume, node: Node): boolean {
  const required = volume.spec?.nodeAffinity?.required
  return required === undefined || matchesNodeSelector(required, node)
}

export function isInAllowedTopology(storageClass: StorageClass, node: Node): boolean {
  const { allowedTopologies = [] } = storageClass
  if (allowedTopologies.length === 0) return true
  return allowedTopologies.some(({ matchLabelExpressions = [] }) =>
    matchLabelExpressions.every(({ key, values }) => values.includes(node.metadata?.labels?.[key] ?? '')),
  )
}

export function capacityOf({ spec }: PersistentVolume): string {
  return spec?.capacity?.storage ?? '0'
}

export function requestedSize({ spec }: PersistentVolumeClaim): string {
  return spec?.resources?.requests?.storage ?? '0'
}

/** Why a PV that the user chose cannot satisfy the PVC; undefined if it can. */
export function mismatch(volume: PersistentVolume, claim: PersistentVolumeClaim): string | undefined {
  if (compareQuantities(capacityOf(volume), requestedSize(claim)) < 0) return 'requested PV is too small'
  // A PV reserved for the PVC matches regardless of its class.
  if (classOf(volume) !== classOf(claim) && !isReservedForClaim(volume, claim)) return 'storageClassName does not match'
  if (
    (volume.spec?.volumeAttributesClassName ?? '') !== (claim.spec?.volumeAttributesClassName ?? '') &&
    volume.spec?.csi &&
    !isBoundTo(volume, claim)
  ) {
    return 'volumeAttributesClassName does not match'
  }
  if (!isSameMode(volume, claim)) return 'incompatible volumeMode'
  if (!hasModes(volume, claim)) return 'incompatible accessMode'
  return undefined
}

function isSameMode(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (volume.spec?.volumeMode ?? 'Filesystem') === (claim.spec?.volumeMode ?? 'Filesystem')
}

function hasModes(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  return (claim.spec?.accessModes ?? []).every((mode) => volume.spec?.accessModes?.includes(mode))
}

/**
 * The volume that was set aside for the claim, or else the smallest free one that fits.
 * Source: pv_helpers.go, FindMatchingVolume.
 *
 * @param node only volumes that this node can reach
 * @param taken names of volumes already given away
 */
export function findVolume(
  claim: PersistentVolumeClaim,
  volumes: readonly PersistentVolume[],
  node?: Node,
  taken?: ReadonlySet<string>,
): PersistentVolume | undefined {
  const matches = claim.spec?.selector ? labelPredicate(claim.spec.selector) : () => true
  let best: PersistentVolume | undefined
  for (const volume of volumes) {
    if (taken?.has(nameOf(volume)) || isDeleting(volume) || (node && !isOnNode(volume, node))) continue
    if (mismatch(volume, claim)) continue
    if (isReservedForClaim(volume, claim)) return volume
    const isFree = volume.spec?.claimRef === undefined && (volume.status?.phase ?? 'Available') === 'Available'
    if (!isFree || !matches(volume.metadata?.labels)) continue
    if (!best || compareQuantities(capacityOf(volume), capacityOf(best)) < 0) best = volume
  }
  return best
}
