import { provisioningNode } from '../../auth/node/node-graph.ts'
import { isEqualJson } from '../../object/json-value.ts'
import { persistentvolumeclaims } from '../../schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../schema/generated/types/core-v1.ts'
import { changedKeys, changedMetadata, mayNotModify, type Restriction } from './node-write.ts'

const resizeFields = ['capacity', 'conditions', 'allocatedResources', 'allocatedResourceStatuses']

/** A node may only report that it has resized a volume. */
export const restrictClaim: Restriction = (write) => {
  if (write.subresource !== 'status') return 'can only update the status of a PVC'
  const status = changedKeys(write.current?.status, write.object?.status).filter((key) => !resizeFields.includes(key))
  return mayNotModify('these fields of a PVC', [...changedMetadata(write), ...status])
}

/** An edge node provisions and reclaims its local-path volumes. The authorizer has checked that it stores an existing one. */
export const restrictVolume: Restriction = (write) => {
  const { edge, operation, current, object } = write
  if (!edge) return undefined
  if (operation === 'CREATE') return restrictNewVolume(write)
  if (operation === 'DELETE') {
    const isUnused = current?.status?.phase === 'Released' || current?.metadata.deletionTimestamp !== undefined
    return isUnused ? undefined : 'can only delete released volumes'
  }
  const metadata = changedMetadata(write).filter((key) => key !== 'finalizers')
  return mayNotModify('these fields of a volume', [...metadata, ...changedKeys(current?.spec, object?.spec)])
}

const localFields = [
  'accessModes',
  'capacity',
  'claimRef',
  'local',
  'nodeAffinity',
  'persistentVolumeReclaimPolicy',
  'storageClassName',
  'volumeMode',
]

/** Any other volume could name a Secret for the node to read, a path on another node, or somebody else's PVC. */
const restrictNewVolume: Restriction = ({ object, node, view }) => {
  const { metadata = {}, spec = {} } = object as PersistentVolume
  const { namespace = '', name = '', uid } = spec.claimRef ?? {}
  const claim = view.get(persistentvolumeclaims, namespace, name)?.object
  const isAwaited = provisioningNode(claim) === node && claim?.metadata.uid === uid && metadata.name === `pvc-${uid}`
  if (!isAwaited || spec.storageClassName !== claim?.spec?.storageClassName)
    return 'can only create the volume of a local-path PVC that was scheduled to it'
  // The capacity limits what the node may upload as backups.
  if (!isEqualJson(spec.capacity?.storage, (claim as PersistentVolumeClaim).spec?.resources?.requests?.storage))
    return 'can only create a volume of the size that its PVC requests'
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  const isLocal =
    changedKeys({}, spec).every((key) => localFields.includes(key)) &&
    isEqualJson(spec.nodeAffinity, { required: { nodeSelectorTerms: [{ matchExpressions }] } }) &&
    isEqualJson(metadata.annotations, { 'pv.kubernetes.io/provisioned-by': 'skein/local-path' })
  return isLocal ? undefined : 'can only create local-path volumes on itself'
}
