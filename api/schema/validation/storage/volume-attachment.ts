/** Upstream: ValidateVolumeAttachment of pkg/apis/storage/validation. */
import type { PersistentVolumeSpec } from '../../generated/types/core-v1.ts'
import type { VolumeAttachment, VolumeAttachmentSource, VolumeError } from '../../generated/types/storage-v1.ts'
import { validateVolumeSource } from '../core/persistent-volume.ts'
import { validateDriverName } from '../rule/driver-name.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'
import { validateAccessModes } from '../volume/pvc-spec.ts'
import { sizeBytesOf } from './class-parameters.ts'

export function validateAttachment({ spec }: VolumeAttachment, errors: FieldErrors): void {
  validateDriverName(spec?.attacher, 'spec.attacher', errors)
  validateSource(spec?.source ?? {}, 'spec.source', errors)
  const nodeName = spec?.nodeName ?? ''
  errors.invalidAll('spec.nodeName', nodeName, dnsSubdomain(nodeName))
}

function validateSource(source: VolumeAttachmentSource, path: string, errors: FieldErrors): void {
  const { inlineVolumeSpec: inline, persistentVolumeName: name } = source
  const detail = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName'
  if (inline && name !== undefined) errors.forbidden(path, detail)
  else if (name === '') errors.required(`${path}.persistentVolumeName`, 'must specify non empty persistentVolumeName')
  else if (inline) validateInline(inline, `${path}.inlineVolumeSpec`, errors)
  else if (name === undefined) errors.required(path, detail)
  if (name !== undefined) errors.invalidAll(`${path}.persistentVolumeName`, name, dnsSubdomain(name))
}

const notInline = ['claimRef', 'capacity', 'nodeAffinity', 'storageClassName'] as const

/** A volume of a pod as the attachment's driver would see a persistent one: nobody claims or chooses it. */
function validateInline(spec: PersistentVolumeSpec, path: string, errors: FieldErrors): void {
  const context = 'in the context of inline volumes'
  for (const name of notInline) if (spec[name]) errors.forbidden(`${path}.${name}`, `may not be specified ${context}`)
  if (!spec.csi) errors.required(`${path}.csi`, `has to be specified ${context}`)
  validateAccessModes(spec.accessModes, `${path}.accessModes`, '', errors)
  const { persistentVolumeReclaimPolicy: policy, volumeMode = 'Filesystem' } = spec
  if (policy && policy !== 'Retain') {
    errors.forbidden(`${path}.persistentVolumeReclaimPolicy`, `may only be Retain ${context}`)
  }
  validateVolumeSource({ ...spec, nodeAffinity: undefined }, path, '', errors)
  if (volumeMode !== 'Filesystem') {
    errors.forbidden(`${path}.volumeMode`, `may not specify volumeMode other than Filesystem ${context}`)
  }
}

const maxMetadataBytes = 256 * 1024

export function validateAttachmentStatus({ status }: VolumeAttachment, errors: FieldErrors): void {
  const { attachmentMetadata = {}, attachError, detachError } = status ?? {}
  if (sizeBytesOf(attachmentMetadata) > maxMetadataBytes) errors.tooLong('status.attachmentMetadata', maxMetadataBytes)
  validateVolumeError(attachError, 'status.attachError', errors)
  validateVolumeError(detachError, 'status.detachError', errors)
}

const maxMessageBytes = 1024

function validateVolumeError(error: VolumeError | undefined, path: string, errors: FieldErrors): void {
  if (!error) return
  if (Buffer.byteLength(error.message ?? '') > maxMessageBytes) errors.tooLong(`${path}.message`, maxMessageBytes)
  errors.nonNegative(`${path}.errorCode`, error.errorCode)
}
