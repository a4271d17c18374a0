/**
 * What a claim asks for, also one that is made for a pod or a stateful set. Upstream: ValidatePersistentVolumeClaimSpec
 * of pkg/apis/core/validation.
 */
import { isEqualJson } from '../../../object/json-value.ts'
import type {
  PersistentVolumeClaimSpec,
  PersistentVolumeClaimTemplate,
  TypedObjectReference,
} from '../../generated/types/core-v1.ts'
import { parseQuantity } from '../../quantity.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain } from '../rule/format.ts'
import { validateAnnotations, validateLabels, validateSelector } from '../rule/metadata.ts'

const accessModes = ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod']
export const volumeModes = ['Block', 'Filesystem']

/** For PVCs and PersistentVolumes. `detail` is added to the error for an empty list. */
export function validateAccessModes(modes: string[] = [], path: string, detail: string, errors: FieldErrors): void {
  if (modes.length === 0) errors.required(path, detail)
  for (const mode of modes) if (!accessModes.includes(mode)) errors.notSupported(path, mode, accessModes)
  const hasOther = modes.some((mode) => mode !== 'ReadWriteOncePod' && accessModes.includes(mode))
  if (hasOther && modes.includes('ReadWriteOncePod')) {
    errors.forbidden(path, 'may not use ReadWriteOncePod with other access modes')
  }
}

export function validateSize(size: string, path: string, errors: FieldErrors): void {
  if ((parseQuantity(size)?.nanos ?? 0n) <= 0n) errors.invalid(path, size, 'must be greater than zero')
}

export function validateClassName(name: string | undefined, path: string, errors: FieldErrors): void {
  if (name) errors.invalidAll(path, name, dnsSubdomain(name))
}

export function validatePvcSpec(spec: PersistentVolumeClaimSpec, path: string, errors: FieldErrors): void {
  validateAccessModes(spec.accessModes, `${path}.accessModes`, 'at least 1 access mode is required', errors)
  if (spec.selector) validateSelector(spec.selector, `${path}.selector`, errors)
  const size = spec.resources?.requests?.storage
  if (size === undefined) errors.required(`${path}.resources[storage]`)
  else validateSize(size, `${path}.resources[storage]`, errors)
  validateClassName(spec.storageClassName, `${path}.storageClassName`, errors)
  const { volumeMode } = spec
  if (volumeMode !== undefined && !volumeModes.includes(volumeMode)) {
    errors.notSupported(`${path}.volumeMode`, volumeMode, volumeModes)
  }
  if (spec.dataSource) validateDataSource(spec.dataSource, `${path}.dataSource`, errors)
  if (spec.dataSourceRef) validateDataSource(spec.dataSourceRef, `${path}.dataSourceRef`, errors)
  validateDataSources(spec, path, errors)
  validateClassName(spec.volumeAttributesClassName, `${path}.volumeAttributesClassName`, errors)
}

function validateDataSource(source: TypedObjectReference, path: string, errors: FieldErrors): void {
  const { apiGroup, kind, name, namespace } = source
  if (!name) errors.required(`${path}.name`)
  if (!kind) errors.required(`${path}.kind`)
  if (apiGroup) errors.invalidAll(`${path}.apiGroup`, apiGroup, dnsSubdomain(apiGroup))
  else if (kind !== 'PersistentVolumeClaim') {
    errors.invalid(path, kind ?? '', "must be 'PersistentVolumeClaim' when referencing the default apiGroup")
  }
  if (namespace) errors.invalidAll(`${path}.namespace`, namespace, dnsLabel(namespace))
}

/** `dataSource` and `dataSourceRef` must match. Only `dataSourceRef` can name another namespace. */
function validateDataSources(
  { dataSource, dataSourceRef }: PersistentVolumeClaimSpec,
  path: string,
  errors: FieldErrors,
): void {
  if (!dataSource || !dataSourceRef) return
  const { namespace, ...reference } = dataSourceRef
  if (namespace) errors.invalid(path, {}, 'may not be specified when dataSourceRef.namespace is specified')
  else if (!isEqualJson(dataSource, reference)) errors.invalid(path, {}, 'must match dataSourceRef')
}

/** Validates the PVC template of an ephemeral volume. Its metadata may hold only labels and annotations. */
export function validatePvcTemplate(
  { metadata = {}, spec }: PersistentVolumeClaimTemplate,
  path: string,
  errors: FieldErrors,
): void {
  const { annotations, labels, ...others } = metadata
  validateAnnotations(annotations, `${path}.metadata.annotations`, errors)
  validateLabels(labels, `${path}.metadata.labels`, errors)
  for (const [name, value] of Object.entries(others)) {
    // Upstream makes the path of the name that the field has in Go.
    const field = name === 'uid' ? 'uID' : name
    if (value !== undefined && value !== '') errors.forbidden(`${path}.metadata.${field}`, 'cannot be set')
  }
  validatePvcSpec(spec ?? {}, `${path}.spec`, errors)
}
