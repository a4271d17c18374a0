/**
 * Where a volume lies: the sources that pods and persistent volumes share. Each has exactly one. Upstream: the
 * validate...VolumeSource functions of pkg/apis/core/validation.
 */
import type { JsonObject } from '../../../object/json-value.ts'
import type * as core from '../../generated/types/core-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, inRange, withoutBacksteps } from '../rule/format.ts'
import { validateReference } from '../rule/metadata.ts'

/** `name` is the volume's. */
type SourceRule = (source: never, path: string, errors: FieldErrors, name: string) => void

/** By the field that says of which type a volume is, in the order in which upstream looks at them. */
export type SourceRules = Record<string, SourceRule>

/** Where upstream's answers name another field than the one that was sent. */
const namesWithin: Record<string, string | undefined> = { gcePersistentDisk: 'persistentDisk' }
const namesAsSecond: Record<string, string | undefined> = { cephfs: 'cephFS', downwardAPI: 'downwarAPI' }

/** Returns the one that was meant. `alwaysRead`: a source that may stand beside others, as upstream has it. */
export function validateSources(
  sources: object,
  rules: SourceRules,
  { path, name, alwaysRead }: { path: string; name: string; alwaysRead?: string },
  errors: FieldErrors,
): string | undefined {
  const given = sources as Record<string, unknown>
  const found = Object.keys(given).filter((key) => given[key] !== undefined && Object.hasOwn(rules, key))
  if (found.length === 0) errors.required(path, 'must specify a volume type')
  if (found.length > 1) {
    const order = Object.keys(rules)
    found.sort((a, b) => order.indexOf(a) - order.indexOf(b))
  }
  for (const [i, key] of found.entries()) {
    if (i === 0 || key === alwaysRead) {
      rules[key]!(given[key] as never, `${path}.${namesWithin[key] ?? key}`, errors, name)
    } else errors.forbidden(`${path}.${namesAsSecond[key] ?? key}`, 'may not specify more than 1 volume type')
  }
  return found[0]
}

/** A source that only has to say where it is. */
export function naming(...fields: string[]): SourceRule {
  return (source: JsonObject, path, errors) => {
    for (const field of fields) {
      const value = source[field]
      if (!value || (Array.isArray(value) && value.length === 0)) errors.required(`${path}.${field}`)
    }
  }
}

const hostPathTypes = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
]

function validateHostPath({ path: place, type }: core.HostPathVolumeSource, path: string, errors: FieldErrors): void {
  if (!place) {
    errors.required(`${path}.path`)
    return
  }
  errors.invalidAll(`${path}.path`, place, withoutBacksteps(place))
  if (!hostPathTypes.includes(type ?? '')) errors.notSupported(`${path}.type`, type, hostPathTypes)
}

/** Disks of clouds, of which one partition may be meant. */
function partitionOf(field: string): SourceRule {
  const isNamed = naming(field)
  return (source: { partition?: number }, path, errors, name) => {
    isNamed(source as never, path, errors, name)
    const { partition = 0 } = source
    const detail = 'must be between 0 and 255, inclusive'
    if (partition < 0 || partition > 255) errors.invalid(`${path}.partition`, partition, detail)
  }
}

function validateNfs({ server, path: place }: core.NFSVolumeSource, path: string, errors: FieldErrors): void {
  if (!server) errors.required(`${path}.server`)
  if (!place) errors.required(`${path}.path`)
  if (!place?.startsWith('/')) errors.invalid(`${path}.path`, place ?? '', 'must be an absolute path')
}

function validateFlocker(source: core.FlockerVolumeSource, path: string, errors: FieldErrors): void {
  const { datasetName, datasetUUID } = source
  if (!datasetName && !datasetUUID) errors.required(path, 'one of datasetName and datasetUUID is required')
  if (datasetName && datasetUUID) {
    errors.invalid(path, 'resource', 'datasetName and datasetUUID can not be specified simultaneously')
  }
  if (datasetName?.includes('/')) errors.invalid(`${path}.datasetName`, datasetName, "must not contain '/'")
}

function validateQuobyte(source: core.QuobyteVolumeSource, path: string, errors: FieldErrors): void {
  const { registry, tenant = '', volume } = source
  const detail = 'must be a host:port pair or multiple pairs separated by commas'
  if (!registry) errors.required(`${path}.registry`, detail)
  else if (tenant.length >= 65) {
    errors.required(`${path}.tenant`, 'must be a UUID and may not exceed a length of 64 characters')
  } else if (!registry.split(',').every(isHostAndPort)) errors.invalid(`${path}.registry`, registry, detail)
  if (!volume) errors.required(`${path}.volume`)
}

/** As Go's net.SplitHostPort takes it: neither part needs to be there, but the colon between them. */
function isHostAndPort(text: string): boolean {
  return /^(?:[^[\]:]*|\[[^[\]]*\]):[^[\]:]*$/.test(text)
}

function validateFibreChannel(
  { targetWWNs = [], wwids = [], lun }: core.FCVolumeSource,
  path: string,
  errors: FieldErrors,
): void {
  const field = `${path}.targetWWNs`
  if (targetWWNs.length === 0) {
    if (wwids.length === 0) errors.required(field, 'must specify either targetWWNs or wwids, but not both')
    return
  }
  if (wwids.length > 0) errors.invalid(field, targetWWNs, 'targetWWNs and wwids can not be specified simultaneously')
  if (lun === undefined) errors.required(`${path}.lun`, 'lun is required if targetWWNs is specified')
  else errors.invalidAll(`${path}.lun`, lun, inRange(lun, 0, 255))
}

function validateFlexVolume({ driver, options = {} }: core.FlexVolumeSource, path: string, errors: FieldErrors): void {
  if (!driver) errors.required(`${path}.driver`)
  for (const key of Object.keys(options)) {
    const domain = `.${key.split('/', 1)[0]!.toLowerCase()}`
    if (!domain.endsWith('.kubernetes.io') && !domain.endsWith('.k8s.io')) continue
    errors.invalid(`${path}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved')
  }
}

const cachingModes = ['None', 'ReadOnly', 'ReadWrite']
const diskKinds = ['Dedicated', 'Managed', 'Shared']

function validateAzureDisk(source: core.AzureDiskVolumeSource, path: string, errors: FieldErrors): void {
  const { diskName, diskURI = '', cachingMode, kind } = source
  if (!diskName) errors.required(`${path}.diskName`)
  if (!diskURI) errors.required(`${path}.diskURI`)
  if (cachingMode !== undefined && !cachingModes.includes(cachingMode)) {
    errors.notSupported(`${path}.cachingMode`, cachingMode, cachingModes)
  }
  if (kind === undefined) return
  if (!diskKinds.includes(kind)) errors.notSupported(`${path}.kind`, kind, diskKinds)
  const [start, form] =
    kind === 'Managed'
      ? [
          '/subscriptions/',
          '/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}',
        ]
      : ['https://', 'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd']
  if (!diskURI.startsWith(start)) errors.notSupported(`${path}.diskURI`, diskURI, [form])
}

const iscsiNames = new Map([
  ['iqn', /^iqn\.\d{4}-\d{2}\.[A-Za-z\d.-]+:[^,;*&$|\s]+$/],
  ['eui', /^eui.[A-Za-z\d]{16}$/],
  ['naa', /^naa.[A-Za-z\d]{32}$/],
])

function validateIscsiName(name: string, path: string, errors: FieldErrors): void {
  const form = iscsiNames.get(name.slice(0, 3))
  if (!form) errors.invalid(path, name, 'must be valid format starting with iqn, eui, or naa')
  else if (!form.test(name)) errors.invalid(path, name, 'must be valid format')
}

/** `longField` is what upstream names when the volume's name and the portal are too long together. */
export function validateIscsi(
  source: core.ISCSIVolumeSource | core.ISCSIPersistentVolumeSource,
  path: string,
  { name, longField }: { name: string; longField: string },
  errors: FieldErrors,
): void {
  const { targetPortal, iqn, lun = 0, initiatorName } = source
  if (!targetPortal) errors.required(`${path}.targetPortal`)
  if (!iqn) errors.required(`${path}.iqn`)
  else validateIscsiName(iqn, `${path}.iqn`, errors)
  errors.invalidAll(`${path}.lun`, lun, inRange(lun, 0, 255))
  if ((source.chapAuthDiscovery || source.chapAuthSession) && !source.secretRef) errors.required(`${path}.secretRef`)
  if (initiatorName === undefined) return
  validateIscsiName(initiatorName, `${path}.initiatorname`, errors)
  if (Buffer.byteLength(`${name}:${targetPortal}`) <= 64) return
  const pair = '<volume name>:<iscsi.targetPortal>'
  const detail = `Total length of ${pair} must be under 64 characters if iscsi.initiatorName is specified.`
  errors.invalid(longField, targetPortal, detail)
}

export function validateStorageOs(
  source: core.StorageOSVolumeSource | core.StorageOSPersistentVolumeSource,
  path: string,
  errors: FieldErrors,
): void {
  const { volumeName, volumeNamespace } = source
  validateReference(volumeName, `${path}.volumeName`, errors, dnsLabel)
  if (volumeNamespace) errors.invalidAll(`${path}.volumeNamespace`, volumeNamespace, dnsLabel(volumeNamespace))
}

export const sharedSources = {
  hostPath: validateHostPath,
  gcePersistentDisk: partitionOf('pdName'),
  awsElasticBlockStore: partitionOf('volumeID'),
  glusterfs: naming('endpoints', 'path'),
  flocker: validateFlocker,
  nfs: validateNfs,
  rbd: naming('monitors', 'image'),
  quobyte: validateQuobyte,
  cephfs: naming('monitors'),
  cinder: naming('volumeID'),
  fc: validateFibreChannel,
  flexVolume: validateFlexVolume,
  azureFile: naming('secretName', 'shareName'),
  vsphereVolume: naming('volumePath'),
  photonPersistentDisk: naming('pdID'),
  portworxVolume: naming('volumeID'),
  azureDisk: validateAzureDisk,
  scaleIO: naming('gateway', 'system', 'volumeName'),
} satisfies SourceRules
