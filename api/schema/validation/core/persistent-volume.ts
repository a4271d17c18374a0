/** Upstream: ValidatePersistentVolume and ValidatePersistentVolumeUpdate of pkg/apis/core/validation. */
import { posix } from 'node:path'
import { isEqualJson } from '../../../object/json-value.ts'
import type * as core from '../../generated/types/core-v1.ts'
import { validateNodeSelector } from '../pod/scheduling.ts'
import { validateDriverName } from '../rule/driver-name.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain, withoutBacksteps } from '../rule/format.ts'
import { validateReference } from '../rule/metadata.ts'
import { validateAccessModes, validateClassName, validateSize, volumeModes } from '../volume/pvc-spec.ts'
import { type SourceRules, sharedSources, validateIscsi, validateSources, validateStorageOs } from '../volume/source.ts'

const reclaimPolicies = ['Delete', 'Recycle', 'Retain']

export function validateVolume({ metadata, spec = {} }: core.PersistentVolume, errors: FieldErrors): void {
  validateAccessModes(spec.accessModes, 'spec.accessModes', '', errors)
  validateCapacity(spec.capacity ?? {}, errors)
  const { persistentVolumeReclaimPolicy: policy, nodeAffinity, volumeMode, hostPath } = spec
  const policyPath = 'spec.persistentVolumeReclaimPolicy'
  if (policy && !reclaimPolicies.includes(policy)) errors.notSupported(policyPath, policy, reclaimPolicies)
  if (nodeAffinity?.required) validateNodeSelector(nodeAffinity.required, 'spec.nodeAffinity.required', errors)
  else if (nodeAffinity) errors.required('spec.nodeAffinity.required', 'must specify required node constraints')
  validateVolumeSource(spec, 'spec', metadata?.name ?? '', errors)
  if (policy === 'Recycle' && hostPath?.path && posix.normalize(hostPath.path) === '/') {
    errors.forbidden(policyPath, "may not be 'recycle' for a hostPath mount of '/'")
  }
  validateClassName(spec.storageClassName, 'spec.storageClassName', errors)
  if (volumeMode !== undefined && !volumeModes.includes(volumeMode)) {
    errors.notSupported('spec.volumeMode', volumeMode, volumeModes)
  }
  validateAttributesClass(spec, errors)
  validateMountOptions({ metadata, spec }, errors)
}

function validateCapacity(capacity: Record<string, string>, errors: FieldErrors): void {
  const names = Object.keys(capacity)
  if (names.length === 0) errors.required('spec.capacity')
  if (names.join() !== 'storage') errors.notSupported('spec.capacity', capacity, ['storage'])
  for (const [name, size] of Object.entries(capacity)) validateSize(size, `spec.capacity[${name}]`, errors)
}

function validateAttributesClass(
  { volumeAttributesClassName: name, csi }: core.PersistentVolumeSpec,
  errors: FieldErrors,
): void {
  if (name === undefined) return
  const path = 'spec.volumeAttributesClassName'
  if (name === '') errors.required(path, 'an empty string is disallowed')
  else errors.invalidAll(path, name, dnsSubdomain(name))
  if (!csi) errors.required('spec.csi', 'has to be specified when using volumeAttributesClassName')
}

const mountOptions = 'volume.beta.kubernetes.io/mount-options'

const withMountOptions = [
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'glusterfs',
  'nfs',
  'rbd',
  'quobyte',
  'iscsi',
  'cinder',
  'cephfs',
  'azureFile',
  'vsphereVolume',
  'azureDisk',
  'photonPersistentDisk',
] as const

/** The field does what it can; the annotation before it is refused where it does nothing. */
function validateMountOptions({ metadata, spec }: core.PersistentVolume, errors: FieldErrors): void {
  if (metadata?.annotations?.[mountOptions] === undefined || withMountOptions.some((name) => spec?.[name])) return
  errors.forbidden(`metadata.annotations.${mountOptions}`, 'may not specify mount options for this volume type')
}

/** Where the volume of this name lies; also of one that an attachment describes. */
export function validateVolumeSource(
  spec: core.PersistentVolumeSpec,
  path: string,
  name: string,
  errors: FieldErrors,
): void {
  const source = validateSources(spec, sources, { path, name, alwaysRead: 'flexVolume' }, errors)
  if (source !== 'local' || spec.nodeAffinity) return
  errors.required(`${path}.nodeAffinity`, 'Local volume requires node affinity')
}

/** Pods have their secrets beside them; a volume says where. */
function validateSecret(reference: core.SecretReference | undefined, path: string, errors: FieldErrors): void {
  if (!reference) return
  if (!reference.name) errors.required(`${path}.name`)
  if (!reference.namespace) errors.required(`${path}.namespace`)
}

const csiSecrets = [
  'controllerPublishSecretRef',
  'controllerExpandSecretRef',
  'nodePublishSecretRef',
  'nodeExpandSecretRef',
] as const

function validateCsi(source: core.CSIPersistentVolumeSource, path: string, errors: FieldErrors): void {
  validateDriverName(source.driver, `${path}.driver`, errors)
  if (!source.volumeHandle) errors.required(`${path}.volumeHandle`)
  for (const field of csiSecrets) {
    const reference = source[field]
    if (!reference) continue
    validateReference(reference.name, `${path}.${field}.name`, errors)
    validateReference(reference.namespace, `${path}.${field}.namespace`, errors, dnsLabel)
  }
}

const sources: SourceRules = {
  hostPath: sharedSources.hostPath,
  gcePersistentDisk: sharedSources.gcePersistentDisk,
  awsElasticBlockStore: sharedSources.awsElasticBlockStore,
  glusterfs(source: core.GlusterfsPersistentVolumeSource, path, errors, name) {
    sharedSources.glusterfs(source as never, path, errors, name)
    const { endpointsNamespace } = source
    if (endpointsNamespace === undefined) return
    errors.invalidAll(`${path}.endpointsNamespace`, endpointsNamespace, dnsLabel(endpointsNamespace))
  },
  flocker: sharedSources.flocker,
  nfs: sharedSources.nfs,
  rbd: sharedSources.rbd,
  quobyte: sharedSources.quobyte,
  cephfs: sharedSources.cephfs,
  iscsi(source: core.ISCSIPersistentVolumeSource, path, errors, name) {
    validateIscsi(source, path, { name, longField: `${path}.targetportal` }, errors)
    if (source.secretRef && !source.secretRef.name) errors.required(`${path}.secretRef.name`)
  },
  cinder(source: core.CinderPersistentVolumeSource, path, errors, name) {
    sharedSources.cinder(source as never, path, errors, name)
    validateSecret(source.secretRef, `${path}.secretRef`, errors)
  },
  fc: sharedSources.fc,
  flexVolume: sharedSources.flexVolume,
  azureFile(source: core.AzureFilePersistentVolumeSource, path, errors, name) {
    sharedSources.azureFile(source as never, path, errors, name)
    if (source.secretNamespace === '') errors.required(`${path}.secretNamespace`)
  },
  vsphereVolume: sharedSources.vsphereVolume,
  photonPersistentDisk: sharedSources.photonPersistentDisk,
  portworxVolume: sharedSources.portworxVolume,
  azureDisk: sharedSources.azureDisk,
  scaleIO: sharedSources.scaleIO,
  local({ path: place }: core.LocalVolumeSource, path, errors) {
    if (place) errors.invalidAll(`${path}.path`, place, withoutBacksteps(place))
    else errors.required(`${path}.path`)
  },
  storageos(source: core.StorageOSPersistentVolumeSource, path, errors) {
    validateStorageOs(source, path, errors)
    validateSecret(source.secretRef as core.SecretReference | undefined, `${path}.secretRef`, errors)
  },
  csi: validateCsi,
}

function sourceOf(spec: core.PersistentVolumeSpec): { csi?: core.CSIPersistentVolumeSource } {
  return Object.fromEntries(Object.entries(spec).filter(([name, value]) => value && Object.hasOwn(sources, name)))
}

/** What lies on a volume is where it is: whoever could change the path would read what lies elsewhere. */
export function validateVolumeUpdate(
  { spec = {} }: core.PersistentVolume,
  { spec: before = {} }: core.PersistentVolume,
  errors: FieldErrors,
): void {
  if (!isEqualJson(withKnownSecret(sourceOf(spec), sourceOf(before)), sourceOf(before))) {
    errors.forbidden('spec.persistentvolumesource', 'spec.persistentvolumesource is immutable after creation')
  }
  const { volumeMode, nodeAffinity, volumeAttributesClassName } = spec
  if (volumeMode !== before.volumeMode) errors.invalid('volumeMode', volumeMode ?? null, 'field is immutable')
  if (before.nodeAffinity && !isEqualJson(nodeAffinity, withNewLabels(before.nodeAffinity, nodeAffinity))) {
    const detail = 'field is immutable, except for updating from beta label to GA'
    errors.invalid('nodeAffinity', nodeAffinity ?? null, detail)
  }
  if (before.volumeAttributesClassName !== undefined && volumeAttributesClassName === undefined) {
    errors.forbidden('spec.volumeAttributesClassName', 'update from non-nil value to nil is forbidden')
  }
}

/** A volume from before there was a secret for its growth may be given one. */
function withKnownSecret(now: ReturnType<typeof sourceOf>, before: ReturnType<typeof sourceOf>): object {
  if (!now.csi || !before.csi || before.csi.controllerExpandSecretRef) return now
  const { controllerExpandSecretRef: _, ...csi } = now.csi
  return { ...now, csi }
}

const newLabels = new Map([
  ['failure-domain.beta.kubernetes.io/zone', 'topology.kubernetes.io/zone'],
  ['failure-domain.beta.kubernetes.io/region', 'topology.kubernetes.io/region'],
  ['beta.kubernetes.io/os', 'kubernetes.io/os'],
  ['beta.kubernetes.io/arch', 'kubernetes.io/arch'],
  ['beta.kubernetes.io/instance-type', 'node.kubernetes.io/instance-type'],
])

/** The nodes as they were, under the new names of labels where the others use them. */
function withNewLabels(
  before: core.VolumeNodeAffinity,
  now: core.VolumeNodeAffinity | undefined,
): core.VolumeNodeAffinity {
  const terms = before.required?.nodeSelectorTerms
  if (!terms) return before
  const nodeSelectorTerms = terms.map((term, i) => {
    const others = now?.required?.nodeSelectorTerms?.[i]?.matchExpressions
    const matchExpressions = term.matchExpressions?.map((requirement, j) => {
      // An empty key is refused for itself; upstream does not call it a change.
      const key = newLabels.get(requirement.key) ?? ''
      return key === others?.[j]?.key ? { ...requirement, key } : requirement
    })
    return matchExpressions ? { ...term, matchExpressions } : term
  })
  return { ...before, required: { nodeSelectorTerms } }
}
