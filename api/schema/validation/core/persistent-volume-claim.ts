/** Upstream: ValidatePersistentVolumeClaim and what follows it in pkg/apis/core/validation. */
import { isEqualJson } from '../../../object/json-value.ts'
import { fillDataSources } from '../../default/data-source.ts'
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../../generated/types/core-v1.ts'
import { compareQuantities } from '../../quantity.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { qualifiedName } from '../rule/format.ts'
import { validatePvcSpec } from '../volume/pvc-spec.ts'

export function validatePvc({ spec }: PersistentVolumeClaim, errors: FieldErrors): void {
  validatePvcSpec(withDataSources(spec), 'spec', errors)
}

/** An older build stored claims with one of the two. */
function withDataSources(spec: PersistentVolumeClaimSpec | undefined): PersistentVolumeClaimSpec {
  const filled = { ...spec }
  fillDataSources(filled)
  return filled
}

const classAnnotation = 'volume.beta.kubernetes.io/storage-class'

/** Whoever could turn a bound claim to another volume would read what lies there. */
export function validatePvcUpdate(
  claim: PersistentVolumeClaim,
  current: PersistentVolumeClaim,
  errors: FieldErrors,
): void {
  const { spec = {} } = claim
  const before = withDataSources(current.spec)
  const { status } = current
  const [annotated, wasAnnotated] = [claim, current].map((one) => one.metadata?.annotations?.[classAnnotation])
  const isMoved = isClassMoved(spec, before, annotated, wasAnnotated)
  if (!isMoved && annotated !== wasAnnotated) {
    errors.invalid(`metadata.annotations.${classAnnotation}`, annotated ?? '', 'field is immutable')
  }
  const mayGetClass = isMoved || wasAnnotated === undefined || wasAnnotated === spec.storageClassName
  if (!isEqualJson(withAllowedChanges(spec, before, mayGetClass, status?.phase === 'Bound'), before)) {
    const except = 'resources.requests and volumeAttributesClassName for bound claims'
    errors.forbidden('spec', `spec is immutable after creation except ${except}`)
  }
  const [size = '0', was = '0'] = [spec.resources?.requests?.storage, before.resources?.requests?.storage]
  if (compareQuantities(size, was) < 0 && compareQuantities(size, status?.capacity?.storage ?? '0') <= 0) {
    errors.forbidden('spec.resources.requests.storage', 'field can not be less than status.capacity')
  }
  if (spec.volumeMode !== before.volumeMode) errors.invalid('volumeMode', spec.volumeMode ?? null, 'field is immutable')
  const { volumeAttributesClassName: name } = spec
  if (status?.currentVolumeAttributesClassName === undefined || name || name === before.volumeAttributesClassName)
    return
  const what = name === '' ? 'empty string' : 'nil'
  const detail = `update to ${what} is forbidden when status.currentVolumeAttributesClassName is not nil`
  errors.forbidden('spec.volumeAttributesClassName', detail)
}

/** From the annotation, in which it was said before there was a field. */
function isClassMoved(
  { storageClassName }: PersistentVolumeClaimSpec,
  before: PersistentVolumeClaimSpec,
  annotated: string | undefined,
  wasAnnotated: string | undefined,
): boolean {
  if (wasAnnotated === undefined || before.storageClassName !== undefined) return false
  return storageClassName === wasAnnotated && (annotated === undefined || annotated === wasAnnotated)
}

/** The new spec with everything that may change set back. */
function withAllowedChanges(
  spec: PersistentVolumeClaimSpec,
  before: PersistentVolumeClaimSpec,
  mayGetClass: boolean,
  isBound: boolean,
): PersistentVolumeClaimSpec {
  const restored = { ...spec }
  const restore = (name: 'volumeName' | 'storageClassName' | 'volumeAttributesClassName') => {
    if (before[name] === undefined) delete restored[name]
    else restored[name] = before[name]
  }
  // Chosen once, by those who bind; a class where there was none is the default, in retrospect.
  if (!before.volumeName) restore('volumeName')
  if (before.storageClassName === undefined && mayGetClass) restore('storageClassName')
  if (!isBound) return restored
  restore('volumeAttributesClassName')
  const storage = before.resources?.requests?.storage
  const { requests } = spec.resources ?? {}
  if (requests && storage !== undefined) restored.resources = { ...spec.resources, requests: { ...requests, storage } }
  return restored
}

const growthStatuses = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
]

/** Of a write to its status. Upstream: ValidatePersistentVolumeClaimStatusUpdate. */
export function validatePvcStatus({ status = {} }: PersistentVolumeClaim, errors: FieldErrors): void {
  const checkAmounts = (amounts: Record<string, string> | undefined, path: string) => {
    for (const [name, amount] of Object.entries(amounts ?? {})) {
      if (amount.startsWith('-')) errors.invalid(`${path}[${name}]`, amount, 'must be a valid resource quantity')
    }
  }
  checkAmounts(status.capacity, 'status.capacity')
  const path = 'status.allocatedResourceStatuses'
  for (const [name, growth] of Object.entries(status.allocatedResourceStatuses ?? {})) {
    validateResourceName(name, path, errors)
    if (!growthStatuses.includes(growth)) errors.notSupported(path, name, growthStatuses)
  }
  for (const name of Object.keys(status.allocatedResources ?? {})) {
    validateResourceName(name, 'status.allocatedResources', errors)
  }
  checkAmounts(status.allocatedResources, 'status.allocatedResources')
}

/** Of Kubernetes' own resources a claim has storage alone. */
function validateResourceName(name: string, path: string, errors: FieldErrors): void {
  const wrong = qualifiedName(name)
  errors.invalidAll(path, name, wrong)
  const isNative = !name.includes('/') || name.includes('kubernetes.io/')
  if (wrong.length === 0 && isNative && name !== 'storage') errors.notSupported(path, name, ['storage'])
}
