/** Volumes of pods. Upstream: ValidateVolumes of pkg/apis/core/validation. */
import type * as core from '../../generated/types/core-v1.ts'
import { validateCertificateSource } from '../certificates/projection.ts'
import { validateDriverName } from '../rule/driver-name.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain, relativePath, unreservedPath } from '../rule/format.ts'
import { validateReference } from '../rule/metadata.ts'
import { validatePvcTemplate } from '../volume/pvc-spec.ts'
import {
  naming,
  type SourceRules,
  sharedSources,
  validateIscsi,
  validateSources,
  validateStorageOs,
} from '../volume/source.ts'
import { fileFields, validateFieldReference, validateResourceReference } from './field-reference.ts'

/**
 * Returns those that are right: the others are not there for mounts. `podName` is undefined in a template, whose pods
 * have no names yet.
 */
export function validateVolumes(
  volumes: core.Volume[],
  path: string,
  podName: string | undefined,
  errors: FieldErrors,
): ReadonlyMap<string, core.Volume> {
  const found = new Map<string, core.Volume>()
  const made = new Set<string>()
  if (podName) for (const { name, ephemeral } of volumes) if (ephemeral) made.add(`${podName}-${name}`)
  for (const [i, volume] of volumes.entries()) {
    const at = `${path}[${i}]`
    const known = errors.causes.length
    const { name } = volume
    validateReference(name, `${at}.name`, errors, dnsLabel)
    if (found.has(name)) errors.duplicate(`${at}.name`, name)
    validateSources(volume, sources, { path: at, name }, errors)
    if (podName && volume.ephemeral && name) validateMadeClaim(`${podName}-${name}`, name, `${at}.name`, errors)
    if (podName !== undefined && volume.image && !volume.image.reference) errors.required(`${at}.image.reference`)
    if (errors.causes.length === known) found.set(name, volume)
    const claimName = volume.persistentVolumeClaim?.claimName
    if (claimName && made.has(claimName)) {
      const detail = 'must not reference a PVC that gets created for an ephemeral volume'
      errors.invalid(`${at}.persistentVolumeClaim.claimName`, claimName, detail)
    }
  }
  return found
}

function validateMadeClaim(claimName: string, name: string, path: string, errors: FieldErrors): void {
  for (const why of dnsSubdomain(claimName)) errors.invalid(path, name, `PVC name ${JSON.stringify(claimName)}: ${why}`)
}

function validateEmptyDir({ sizeLimit }: core.EmptyDirVolumeSource, path: string, errors: FieldErrors): void {
  if (sizeLimit?.startsWith('-')) {
    errors.forbidden(`${path}.sizeLimit`, 'SizeLimit field must be a valid resource quantity')
  }
}

function validateGitRepo({ repository, directory }: core.GitRepoVolumeSource, path: string, errors: FieldErrors): void {
  if (!repository) errors.required(`${path}.repository`)
  if (directory) errors.invalidAll(`${path}.directory`, directory, relativePath(directory))
}

function validateSecret(source: core.SecretVolumeSource, path: string, errors: FieldErrors): void {
  if (!source.secretName) errors.required(`${path}.secretName`)
  validateMode(source.defaultMode, `${path}.defaultMode`, errors)
  validateItems(source.items, `${path}.items`, errors)
}

function validateConfigMap(source: core.ConfigMapVolumeSource, path: string, errors: FieldErrors): void {
  if (!source.name) errors.required(`${path}.name`)
  validateMode(source.defaultMode, `${path}.defaultMode`, errors)
  validateItems(source.items, `${path}.items`, errors)
}

function validateItems(items: core.KeyToPath[] = [], path: string, errors: FieldErrors): void {
  for (const [i, { key, path: place, mode }] of items.entries()) {
    const at = `${path}[${i}]`
    if (!key) errors.required(`${at}.key`)
    validateFilePath(place, `${at}.path`, errors)
    validateMode(mode, `${at}.mode`, errors)
  }
}

function validateFilePath(place: string | undefined, path: string, errors: FieldErrors): void {
  if (!place) errors.required(path)
  else errors.invalidAll(path, place, unreservedPath(place))
}

function validateMode(mode: number | undefined, path: string, errors: FieldErrors): void {
  if (mode !== undefined && (mode < 0 || mode > 0o777)) {
    errors.invalid(path, mode, 'must be a number between 0 and 0777 (octal), both inclusive')
  }
}

/** Upstream does not say which of the files is wrong: `path` is that of the source. */
function validateOwnFile(file: core.DownwardAPIVolumeFile, path: string, errors: FieldErrors): void {
  const { fieldRef, resourceFieldRef } = file
  validateFilePath(file.path, `${path}.path`, errors)
  if (fieldRef) validateFieldReference(fieldRef, `${path}.fieldRef`, fileFields, errors)
  if (fieldRef && resourceFieldRef) {
    errors.invalid(path, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously')
  } else if (resourceFieldRef) {
    validateResourceReference(resourceFieldRef, `${path}.resourceFieldRef`, true, errors)
  } else if (!fieldRef) errors.required(path, 'one of fieldRef and resourceFieldRef is required')
  validateMode(file.mode, `${path}.mode`, errors)
}

function validateDownwardApi(source: core.DownwardAPIVolumeSource, path: string, errors: FieldErrors): void {
  validateMode(source.defaultMode, `${path}.defaultMode`, errors)
  for (const file of source.items ?? []) validateOwnFile(file, path, errors)
}

function validateProjected(source: core.ProjectedVolumeSource, path: string, errors: FieldErrors): void {
  validateMode(source.defaultMode, `${path}.defaultMode`, errors)
  const places = new Set<string>()
  const claim = (place: string, shown: string) => {
    if (place && places.has(place)) errors.invalid(path, shown, 'conflicting duplicate paths')
    places.add(place)
  }
  for (const [i, projection] of (source.sources ?? []).entries()) {
    const at = `${path}.sources[${i}]`
    for (const kind of ['secret', 'configMap'] as const) {
      const files = projection[kind]
      if (!files) continue
      if (!files.name) errors.required(`${at}.${kind}.name`)
      validateItems(files.items, `${at}.${kind}.items`, errors)
      for (const item of files.items ?? []) claim(item.path, files.name ?? '')
    }
    for (const file of projection.downwardAPI?.items ?? []) {
      validateOwnFile(file, `${at}.downwardAPI`, errors)
      claim(file.path, file.path)
    }
    validateCertificateSource(projection, at, errors, (place, field) => {
      validateFilePath(place, field, errors)
      claim(place, place)
    })
    const token = projection.serviceAccountToken
    if (token) validateToken(token, `${at}.serviceAccountToken`, `${path}.path`, errors)
    if (Object.values(projection).filter((one) => one !== undefined).length > 1) {
      errors.forbidden(at, 'may not specify more than 1 volume type per source')
    }
  }
}

function validateToken(
  { expirationSeconds: seconds = 0, path: place }: core.ServiceAccountTokenProjection,
  path: string,
  placePath: string,
  errors: FieldErrors,
): void {
  const at = `${path}.expirationSeconds`
  if (seconds < 600) errors.invalid(at, seconds, 'may not specify a duration less than 10 minutes')
  if (seconds > 2 ** 32) errors.invalid(at, seconds, 'may not specify a duration larger than 2^32 seconds')
  validateFilePath(place, placePath, errors)
}

function validateCsi({ driver, nodePublishSecretRef }: core.CSIVolumeSource, path: string, errors: FieldErrors): void {
  validateDriverName(driver, `${path}.driver`, errors)
  if (!nodePublishSecretRef) return
  const { name } = nodePublishSecretRef
  if (!name) errors.required(`${path}.nodePublishSecretRef.name`)
  else errors.invalidAll(`${path}.name`, name, dnsSubdomain(name))
}

function validateEphemeral(source: core.EphemeralVolumeSource, path: string, errors: FieldErrors): void {
  const at = `${path}.volumeClaimTemplate`
  if (source.volumeClaimTemplate) validatePvcTemplate(source.volumeClaimTemplate, at, errors)
  else errors.required(at)
}

const pullPolicies = ['Always', 'IfNotPresent', 'Never']

/** Upstream: validateImageVolumeSource. */
function validateImage({ pullPolicy }: core.ImageVolumeSource, path: string, errors: FieldErrors): void {
  errors.oneOf(`${path}.pullPolicy`, pullPolicy, pullPolicies)
}

/** A source that may come with a secret, whose name is then needed. */
function validateSecretName(reference: core.LocalObjectReference | undefined, path: string, errors: FieldErrors): void {
  if (reference && !reference.name) errors.required(`${path}.secretRef.name`)
}

const sources: SourceRules = {
  emptyDir: validateEmptyDir,
  hostPath: sharedSources.hostPath,
  gitRepo: validateGitRepo,
  gcePersistentDisk: sharedSources.gcePersistentDisk,
  awsElasticBlockStore: sharedSources.awsElasticBlockStore,
  secret: validateSecret,
  nfs: sharedSources.nfs,
  iscsi(source: core.ISCSIVolumeSource, path, errors, name) {
    validateIscsi(source, path, { name, longField: `${path.slice(0, path.lastIndexOf('.'))}.name` }, errors)
  },
  glusterfs: sharedSources.glusterfs,
  flocker: sharedSources.flocker,
  persistentVolumeClaim: naming('claimName'),
  rbd: sharedSources.rbd,
  cinder(source: core.CinderVolumeSource, path, errors, name) {
    sharedSources.cinder(source as never, path, errors, name)
    validateSecretName(source.secretRef, path, errors)
  },
  cephfs: sharedSources.cephfs,
  quobyte: sharedSources.quobyte,
  downwardAPI: validateDownwardApi,
  fc: sharedSources.fc,
  flexVolume: sharedSources.flexVolume,
  configMap: validateConfigMap,
  azureFile: sharedSources.azureFile,
  vsphereVolume: sharedSources.vsphereVolume,
  photonPersistentDisk: sharedSources.photonPersistentDisk,
  portworxVolume: sharedSources.portworxVolume,
  azureDisk: sharedSources.azureDisk,
  storageos(source: core.StorageOSVolumeSource, path, errors) {
    validateStorageOs(source, path, errors)
    validateSecretName(source.secretRef, path, errors)
  },
  projected: validateProjected,
  scaleIO: sharedSources.scaleIO,
  csi: validateCsi,
  ephemeral: validateEphemeral,
  image: validateImage,
}
