import { provisionsFolders } from '../object/local-path.ts'
import type { ApiObject, ObjectMeta } from '../object/object.ts'
import type { AdmissionRequest } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import { nodes, servicecidrs, storageclasses } from '../schema/generated/resources.ts'
import type {
  LocalVolumeSource,
  NodeStatus,
  PersistentVolumeClaimSpec,
  Service,
  ServiceSpec,
} from '../schema/generated/types/core-v1.ts'
import type { ServiceCIDR } from '../schema/generated/types/networking-v1.ts'
import { isCounted } from '../schema/quota/evaluators.ts'
import { schemaOfKind } from '../schema/schema.ts'
import { familyOfRange } from '../schema/validation/rule/address.ts'
import { AddressRange } from '../schema/validation/rule/address-range.ts'
import { FieldFinder, type FoundField } from './field-finder.ts'

/** What happens instead; undefined where the field acts, or where somebody else may do what it says. */
type Instead = string | ((owner: FoundField['owner'], view: ClusterView) => string | undefined)

const waits =
  'Skein has no built-in support for this volume type, so pods will not start: use the CSI driver of this storage'

/** What upstream itself no longer mounts is told by `api/schema/warning/volume.ts`. */
const notMounted = Object.fromEntries(
  [
    'awsElasticBlockStore',
    'azureDisk',
    'azureFile',
    'cinder',
    'fc',
    'flexVolume',
    'gcePersistentDisk',
    'iscsi',
    'portworxVolume',
    'vsphereVolume',
  ].map((name) => [name, waits]),
)

/** As far as its name tells: only the node knows. */
const isDevice = (local: unknown) => (local as LocalVolumeSource).path?.startsWith('/dev/')

const volumeGroup = 'pv.beta.kubernetes.io/gid'

const windows = 'Skein nodes run Linux (ignored)'

/** Of claims whose class is one of Skein's own. */
const ofFolders =
  (why: string, outcome = 'ignored') =>
  (owner: FoundField['owner'], view: ClusterView) => {
    const { storageClassName } = owner as unknown as PersistentVolumeClaimSpec
    const storageClass = storageClassName ? view.get(storageclasses, '', storageClassName)?.object : undefined
    return provisionsFolders(storageClass?.provisioner) ? `${why} (${outcome})` : undefined
  }

const cannotCopy = ofFolders('this class cannot copy a dataSource or dataSourceRef', 'it provisions no volume')

/** Claims have both when people gave one of them: it is told once, by the name that they know. */
const ofSource = (owner: FoundField['owner'], view: ClusterView) =>
  owner.dataSource ? undefined : cannotCopy(owner, view)

const ofOwnClass = (why: string) => (owner: FoundField['owner']) =>
  provisionsFolders(owner.provisioner) ? `${why} (ignored)` : undefined

/** In earlier versions of Kubernetes they said what `trafficDistribution` says now. */
function ofHints({ metadata }: Service): string | undefined {
  const names = ['service.kubernetes.io/topology-mode', 'service.kubernetes.io/topology-aware-hints']
  const found = names.find((name) => metadata?.annotations?.[name]?.toLowerCase() === 'auto')
  return found && `${found} does not affect endpoint selection; use spec.trafficDistribution: PreferSameZone (ignored)`
}

/** Who asks for the address of a node has it; where there are pools, the status tells. */
function ofBalancer({ type, loadBalancerClass, loadBalancerIP }: ServiceSpec, view: ClusterView): string | undefined {
  if (type !== 'LoadBalancer' || loadBalancerClass !== undefined || !loadBalancerIP) return undefined
  if (view.list({ group: 'metallb.io', resource: 'ipaddresspools' }).length > 0) return undefined
  const isNodes = view
    .list(nodes)
    .some(({ status }) => (status as NodeStatus)?.addresses?.some(({ address }) => address === loadBalancerIP))
  return isNodes
    ? undefined
    : "no node has this address, and there is no pool: the service uses the nodes' addresses (ignored)"
}

const limited: unknown[] = ['Container', 'Pod', 'PersistentVolumeClaim']

function uncounted(limits: string[]): string | undefined {
  const unknown = limits.filter((limit) => !isCounted(limit))
  return unknown.length === 0 ? undefined : `nothing counts towards ${unknown.join(', ')} (ignored)`
}

/**
 * Fields that are stored while nothing acts on them, by the type that has them. Who makes one of them work takes it out;
 * `test/checks/fields` knows it too.
 */
const ignored: Record<string, Record<string, Instead>> = {
  'core-v1.PodSecurityContext': { windowsOptions: windows },
  'core-v1.SecurityContext': { windowsOptions: windows },
  'core-v1.Volume': notMounted,
  'core-v1.PersistentVolumeSpec': {
    ...notMounted,
    persistentVolumeReclaimPolicy: ({ persistentVolumeReclaimPolicy: policy }) =>
      policy === 'Recycle' ? 'the volume is not recycled: it stays Released (ignored)' : undefined,
    mountOptions: ({ hostPath, local }) =>
      hostPath || (local && !isDevice(local)) ? 'directories are not remounted (ignored)' : undefined,
  },
  'core-v1.LocalVolumeSource': {
    fsType: (local) => (isDevice(local) ? undefined : 'applies only if the path is a device (ignored for a directory)'),
  },
  'core-v1.PersistentVolume': {
    metadata: ({ metadata }) =>
      (metadata as ObjectMeta).annotations?.[volumeGroup] === undefined
        ? undefined
        : `${volumeGroup}: pods get only the groups in their own spec (ignored)`,
  },
  'core-v1.PersistentVolumeClaimSpec': {
    selector: ofFolders('volumes of this class are provisioned for their PVC, without labels'),
    volumeMode: (owner, view) =>
      owner.volumeMode === 'Block' ? ofFolders('volumes of this class are folders')(owner, view) : undefined,
    dataSource: cannotCopy,
    dataSourceRef: ofSource,
    volumeAttributesClassName: ofFolders('volumes of this class have no attributes'),
  },
  'core-v1.ResourceQuotaSpec': { hard: ({ hard }) => uncounted(Object.keys(hard as object)) },
  'core-v1.LimitRangeItem': {
    type: ({ type }) => (limited.includes(type) ? undefined : `limits of type ${type} are not enforced (ignored)`),
  },
  'core-v1.Service': { metadata: (owner) => ofHints(owner as unknown as Service) },
  'core-v1.ServiceSpec': { loadBalancerIP: (owner, view) => ofBalancer(owner as unknown as ServiceSpec, view) },
  'networking-v1.ServiceCIDRSpec': {
    cidrs: ({ cidrs }, view) => {
      const defaults = (view.get(servicecidrs, '', 'kubernetes')?.object as ServiceCIDR | undefined)?.spec?.cidrs
      const families = defaults?.map(familyOfRange) ?? ['IPv4']
      const unused = (cidrs as string[]).filter((cidr) => !families.includes(AddressRange.parse(cidr)?.family))
      const usable = families.map((family) => `${family} ranges of ${family === 'IPv4' ? '/8 to /30' : '/48 to /126'}`)
      return unused.length > 0
        ? `Service addresses come only from ${usable.join(' and ')}, not from ${unused} (ignored)`
        : undefined
    },
  },
  'storage-v1.StorageClass': {
    mountOptions: ofOwnClass('local directories are not remounted'),
    parameters: (owner) =>
      Object.keys(owner.parameters ?? {}).some((key) => key !== 'nodePath')
        ? ofOwnClass("Skein's provisioner supports no parameter other than nodePath")(owner)
        : undefined,
  },
}

const finder = new FieldFinder(new Map(Object.entries(ignored).map(([type, fields]) => [type, Object.keys(fields)])))

/** Fields of this object that are stored while nothing acts on them, each with what happens instead. */
export function ignoredFields({ definition, object, current, view }: AdmissionRequest): string[] {
  const schema = schemaOfKind({ ...definition.storage, kind: definition.kind })
  if (!schema || schema.structural) return []
  const find = (one: ApiObject | undefined) =>
    (one ? finder.find(schema, one) : []).flatMap(({ type, name, path, owner }) => {
      const instead = ignored[type]![name]!
      const message = typeof instead === 'string' ? instead : instead(owner, view)
      return message === undefined ? [] : [`${path}: ${message}`]
    })
  const found = find(object)
  if (found.length === 0) return found
  const known = new Set(find(current))
  return found.filter((message) => !known.has(message))
}
