import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeClaimStatus,
  PersistentVolumeStatus,
} from '../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../api/schema/generated/types/storage-v1.ts'
import { compareQuantities } from '../../../../api/schema/quantity.ts'
import { nameOf, namespaceOf, uidOf, withMetadata } from '../../object/meta.ts'
import {
  bindCompletedAnnotation,
  boundByControllerAnnotation,
  capacityOf,
  classOf,
  defaultClass,
  findVolume,
  isBoundTo,
  isLocalPath,
  isReservedForClaim,
  mismatch,
  noProvisioner,
  oldProvisionerAnnotation,
  provisionedByAnnotation,
  provisionerAnnotation,
  requestedSize,
  selectedNodeAnnotation,
  waitsForConsumer,
} from '../../object/volume-match.ts'

/** The writes of one sync of a PVC or PV: at most one change to each, followed by another sync. */
export interface BindingPlan {
  volume?: PersistentVolume
  volumePhase?: { volume: PersistentVolume; phase: string }
  claim?: PersistentVolumeClaim
  claimStatus?: PersistentVolumeClaimStatus
  event?: { type: 'Normal' | 'Warning'; reason: string; message: string }
}

export interface VolumeView {
  volumes: readonly PersistentVolume[]
  volume(name: string): PersistentVolume | undefined
  classes: readonly StorageClass[]
}

/**
 * Source: k8s.io/kubernetes/pkg/controller/volume/persistentvolume/pv_controller.go, syncClaim.
 * Provisioning itself is done by external provisioners.
 */
export function planClaim(claim: PersistentVolumeClaim, view: VolumeView): BindingPlan {
  const isCompleted = claim.metadata?.annotations?.[bindCompletedAnnotation] !== undefined
  return isCompleted ? planBound(claim, view) : planUnbound(claim, view)
}

function planUnbound(claim: PersistentVolumeClaim, view: VolumeView): BindingPlan {
  const name = claim.spec?.volumeName
  const isClassless = claim.spec?.storageClassName === undefined && classOf(claim) === ''
  const classed = (storageClassName: string) => ({ claim: { ...claim, spec: { ...claim.spec!, storageClassName } } })
  if (name) {
    const volume = view.volume(name)
    if (!volume) return pending(claim)
    // Upstream gives new claims the default class, with which a volume of another one does not bind. Who names a volume
    // and no class, mostly to get kept data back, means that volume.
    if (isClassless && classOf(volume) !== '') return classed(classOf(volume))
    if (volume.spec?.claimRef === undefined) {
      const why = mismatch(volume, claim)
      if (why === undefined) return bind(volume, claim)
      const message = `Cannot bind to requested volume "${name}": ${why}`
      return { ...pending(claim), event: { type: 'Warning', reason: 'VolumeMismatch', message } }
    }
    if (isReservedForClaim(volume, claim)) return bind(volume, claim)
    const message = `volume "${name}" already bound to a different claim.`
    return { ...pending(claim), event: { type: 'Warning', reason: 'FailedBinding', message } }
  }
  const chosen = isClassless ? defaultClass(view.classes) : undefined
  if (chosen) return classed(nameOf(chosen))
  const storageClass = view.classes.find((other) => nameOf(other) === classOf(claim))
  const isWaiting = waitsForConsumer(storageClass) && !claim.metadata?.annotations?.[selectedNodeAnnotation]
  const setAside = view.volumes.find(
    (volume) => isReservedForClaim(volume, claim) && mismatch(volume, claim) === undefined,
  )
  const volume = setAside ?? (waitsForConsumer(storageClass) ? undefined : findVolume(claim, view.volumes))
  if (volume) return bind(volume, claim)
  if (isWaiting) {
    const message = 'waiting for first consumer to be created before binding'
    return { ...pending(claim), event: { type: 'Normal', reason: 'WaitForFirstConsumer', message } }
  }
  return provision(claim, storageClass)
}

/** Asks the class's provisioner, by annotation; it makes a volume that is meant for the claim. */
function provision(claim: PersistentVolumeClaim, storageClass: StorageClass | undefined): BindingPlan {
  const provisioner = storageClass?.provisioner
  if (classOf(claim) !== '' && !storageClass) {
    const message = `storageclass.storage.k8s.io "${classOf(claim)}" not found`
    return { ...pending(claim), event: { type: 'Warning', reason: 'ProvisioningFailed', message } }
  }
  if (provisioner === undefined || provisioner === noProvisioner) {
    const message = 'no persistent volumes available for this claim and no storage class is set'
    return { ...pending(claim), event: { type: 'Normal', reason: 'FailedBinding', message } }
  }
  const { annotations = {} } = claim.metadata ?? {}
  if (annotations[provisionerAnnotation] !== provisioner) {
    const asked = { [provisionerAnnotation]: provisioner, [oldProvisionerAnnotation]: provisioner }
    return { claim: withMetadata(claim, { annotations: { ...annotations, ...asked } }) }
  }
  if (provisioner === volumeDriver) return pending(claim)
  const message = `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`
  return { ...pending(claim), event: { type: 'Normal', reason: 'ExternalProvisioning', message } }
}

/** Claims and volumes bind in four writes; each look makes the first that is missing. */
function bind(volume: PersistentVolume, claim: PersistentVolumeClaim): BindingPlan {
  if (!isBoundTo(volume, claim)) {
    const isChosen = volume.spec?.claimRef === undefined
    const claimRef = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      name: nameOf(claim),
      namespace: namespaceOf(claim),
      uid: uidOf(claim),
      resourceVersion: claim.metadata?.resourceVersion,
    }
    const bound = { ...volume, spec: { ...volume.spec, claimRef } }
    return { volume: isChosen ? annotated(bound, { [boundByControllerAnnotation]: 'yes' }) : bound }
  }
  if (volume.status?.phase !== 'Bound') return { volumePhase: { volume, phase: 'Bound' } }
  const isNamed = claim.spec?.volumeName === nameOf(volume)
  if (!isNamed || claim.metadata?.annotations?.[bindCompletedAnnotation] === undefined) {
    const chosen: Record<string, string> = isNamed ? {} : { [boundByControllerAnnotation]: 'yes' }
    const bound = { ...claim, spec: { ...claim.spec, volumeName: nameOf(volume) } }
    return { claim: annotated(bound, { ...chosen, [bindCompletedAnnotation]: 'yes' }) }
  }
  if (claim.status?.phase === 'Bound') return grow(volume, claim)
  const { accessModes, volumeAttributesClassName: currentVolumeAttributesClassName } = volume.spec ?? {}
  // Its driver has made it larger, and no node its file system yet.
  const storage = volume.metadata?.annotations?.['volume.alpha.kubernetes.io/pre-resize-capacity']
  const capacity = storage === undefined ? volume.spec?.capacity : { storage }
  return { claimStatus: { ...claim.status, phase: 'Bound', accessModes, capacity, currentVolumeAttributesClassName } }
}

/** A bound claim may ask for more where its class allows it. Folders have no size of their own: it need only be said. */
function grow(volume: PersistentVolume, claim: PersistentVolumeClaim): BindingPlan {
  const storage = requestedSize(claim)
  const isLarger = compareQuantities(storage, capacityOf(volume)) > 0
  if (!isLocalPath(volume)) {
    if (!isLarger || volume.spec?.csi?.driver === volumeDriver) return {}
    const message = 'waiting for an external controller to expand this PVC'
    return { event: { type: 'Normal', reason: 'ExternalExpanding', message } }
  }
  const { capacity } = volume.spec ?? {}
  if (isLarger) return { volume: { ...volume, spec: { ...volume.spec, capacity: { ...capacity, storage } } } }
  if (compareQuantities(claim.status?.capacity?.storage ?? '0', capacityOf(volume)) === 0) return {}
  return { claimStatus: { ...claim.status, capacity } }
}

function annotated<T extends PersistentVolume | PersistentVolumeClaim>(object: T, more: Record<string, string>): T {
  return withMetadata(object, { annotations: { ...object.metadata?.annotations, ...more } })
}

function planBound(claim: PersistentVolumeClaim, view: VolumeView): BindingPlan {
  const lost = (reason: string, message: string): BindingPlan => {
    if (claim.status?.phase === 'Lost') return {}
    return { claimStatus: { ...claim.status, phase: 'Lost' }, event: { type: 'Warning', reason, message } }
  }
  const { volumeName } = claim.spec ?? {}
  if (!volumeName) {
    return lost('ClaimLost', 'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!')
  }
  const volume = view.volume(volumeName)
  if (!volume) {
    return lost('ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!')
  }
  if (volume.spec?.claimRef === undefined || isReservedForClaim(volume, claim)) return bind(volume, claim)
  return lost('ClaimMisbound', 'Two claims are bound to the same volume, this one is bound incorrectly')
}

function pending(claim: PersistentVolumeClaim): BindingPlan {
  return claim.status?.phase === 'Pending' ? {} : { claimStatus: { ...claim.status, phase: 'Pending' } }
}

/**
 * Releases a PV that was reserved for a PVC that then bound another PV; undefined for other PVs. Unlike upstream, a PV
 * provisioned for the PVC is kept: older releases allowed changing a bound PVC's volume, so the first PV may hold its
 * data.
 * Source: pv_controller.go, syncVolume and unbindVolume.
 */
export function unbound(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
): PersistentVolume | undefined {
  if (!claim || !isBoundElsewhere(volume, claim) || isMadeForClaim(volume)) return undefined
  const { [boundByControllerAnnotation]: byController, ...annotations } = volume.metadata?.annotations ?? {}
  const { claimRef, ...spec } = volume.spec!
  const { uid: _, resourceVersion: __, ...asGiven } = claimRef!
  return byController === undefined
    ? { ...volume, spec: { ...spec, claimRef: asGiven } }
    : { ...withMetadata(volume, { annotations }), spec }
}

function isBoundElsewhere(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const { volumeName } = claim.spec ?? {}
  return isBoundTo(volume, claim) && Boolean(volumeName) && volumeName !== nameOf(volume)
}

function isMadeForClaim({ metadata, spec }: PersistentVolume): boolean {
  const isMade = metadata?.annotations?.[provisionedByAnnotation] !== undefined
  return isMade && spec?.persistentVolumeReclaimPolicy === 'Delete'
}

/**
 * A PV's phase: Available, Bound or Released. The provisioner deletes released PVs with the policy Delete.
 * Source: pv_controller.go, syncVolume.
 */
export function volumePhase(
  volume: PersistentVolume,
  claimOf: (namespace: string, name: string) => PersistentVolumeClaim | undefined,
): string {
  const ref = volume.spec?.claimRef
  if (!ref?.uid) return 'Available'
  const claim = claimOf(ref.namespace ?? '', ref.name ?? '')
  if (!claim || uidOf(claim) !== ref.uid) return 'Released'
  return 'Bound'
}

/**
 * The reason of a released PV that was never bound to its PVC: it was re-created from a saved file, perhaps in another
 * cluster.
 */
export const neverBound = 'NeverBound'

/**
 * The PV's status in a new phase. The local-path provisioner keeps the data of a never-bound PV regardless of its
 * policy.
 */
export function statusIn({ status }: PersistentVolume, phase: string): PersistentVolumeStatus {
  const { reason: _reason, message: _message, ...rest } = status ?? {}
  if (phase !== 'Released' || status?.phase === 'Bound') return { ...rest, phase }
  const message =
    'the PVC that spec.claimRef.uid refers to does not exist; remove that uid to let a PVC of the same name bind'
  return { ...rest, phase, reason: neverBound, message }
}
