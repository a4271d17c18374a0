import { ApiError } from '../object/api-error.ts'
import { provisionsFolders } from '../object/local-path.ts'
import {
  isForManyNodes,
  type ReplicatedVolume,
  replicatedVolumes,
  sharedAnnotation,
  siteOwnerAnnotation,
  siteOwnerUser,
  volumeDriver,
  volumeSupportAnnotation,
} from '../object/volume-kind.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../resource/admission.ts'
import { nodes, storageclasses } from '../schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../schema/generated/types/core-v1.ts'

const crdName = `${replicatedVolumes.resource}.${replicatedVolumes.group}`

/** Protects Volumes, without which nobody knows which copy is current, and warns about PVCs that ask for too much. */
export const replicatedVolumeRules: AdmissionPlugin = {
  name: 'ReplicatedVolumes',
  validate(request) {
    const { operation, definition, context } = request
    protectSiteState(request)
    if (context.isTrusted) return
    if (definition.resource === 'persistentvolumeclaims' && operation === 'CREATE') warnAboutClaim(request)
    if (definition.resource === 'persistentvolumeclaims') warnAboutSharing(request)
    const refusal = refusalOf(request)
    if (refusal) throw new ApiError(403, 'Forbidden', refusal)
  },
}

/** Also applies to the agent's own writes, so that no decision can bypass the site's log. */
function protectSiteState({ definition: { group, resource }, current, object, context }: AdmissionRequest): void {
  if (!object || resource !== replicatedVolumes.resource || group !== replicatedVolumes.group) return
  if (context.isTrusted && context.user.name === siteOwnerUser) return
  const [before, after] = [current, object].map((one) => one?.metadata.annotations?.[siteOwnerAnnotation])
  if (before !== after)
    throw new ApiError(
      403,
      'Forbidden',
      `only Skein sets or removes the annotation ${siteOwnerAnnotation}: leave it out of a new Volume, and otherwise keep it`,
    )
  if (before !== undefined && !Bun.deepEquals(current?.status, object.status))
    throw new ApiError(
      403,
      'Forbidden',
      "this Volume's status is a copy from its site's log: use skein volumes promote",
    )
}

function refusalOf({ operation, definition, current, object, view }: AdmissionRequest): string | undefined {
  const name = current?.metadata.name
  if (operation === 'DELETE' && definition.resource === 'customresourcedefinitions' && name === crdName) {
    if (view.list(replicatedVolumes).length === 0) return undefined
    return `the CRD ${crdName} cannot be deleted while there are Volumes: delete their PVCs, then see skein volumes purge`
  }
  if (!current || definition.resource !== replicatedVolumes.resource || definition.group !== replicatedVolumes.group)
    return undefined
  const before = current as unknown as ReplicatedVolume
  if (operation === 'DELETE') {
    if (before.status.purged && before.status.lostWrites?.length)
      return `the Volume ${name} records a loss of data, and is deleted when you acknowledge that: see skein health`
    if (before.status.purged) return undefined
    return `the Volume ${name} records which node has the current data: delete its PVC instead, and free the space with skein volumes purge`
  }
  const { spec, status } = object as unknown as Partial<ReplicatedVolume>
  // The schema reports missing fields.
  if (!spec || !status) return undefined
  if (spec.mode !== before.spec.mode) return "a Volume's mode cannot change: clone its PVC into the other class"
  // Skein adds the field only to a `copied` volume.
  if (spec.prefersMirror && before.spec.prefersMirror === undefined)
    return 'spec.prefersMirror cannot be added to a Volume: run skein protect to turn its copy into a mirror'
  if (before.spec.prefersMirror && !spec.prefersMirror && before.status.mirror)
    return 'a mirror cannot become a copy: clone its PVC into the class copied'
  if (spec.share?.slot !== before.spec.share?.slot)
    return `only Skein changes spec.share: to share the volume, annotate its PVC with ${sharedAnnotation}=true`
  if (spec.sizeBytes < before.spec.sizeBytes) return 'a Volume cannot shrink'
  if (status.epoch < before.status.epoch + Number(status.primary !== before.status.primary))
    return "a Volume's epoch cannot decrease, and a new primary needs a new epoch: use skein volumes promote"
  return undefined
}

function warnAboutClaim({ object, view, context }: AdmissionRequest): void {
  const { storageClassName, volumeMode } = (object as PersistentVolumeClaim).spec ?? {}
  if (!storageClassName || view.get(storageclasses, '', storageClassName)?.object.provisioner !== volumeDriver) return
  if (volumeMode === 'Block')
    context.warn(`spec.volumeMode: the class ${storageClassName} supports only Filesystem, so this PVC stays Pending`)
}

function warnAboutSharing({ object, current, view, context }: AdmissionRequest): void {
  if (!object) return
  const [before, wish] = [current, object].map((one) => one?.metadata.annotations?.[sharedAnnotation])
  if (current && wish === before) return
  const claim = object as PersistentVolumeClaim
  if (wish === 'false') {
    const volume = view.get(replicatedVolumes, '', claim.spec?.volumeName ?? '')?.object as ReplicatedVolume | undefined
    if (volume?.spec.share) context.warn(`${sharedAnnotation}: the volume stays shared; clone it into a new PVC`)
    return
  }
  const obstacle = wish === 'true' || isForManyNodes(claim) ? sharingObstacle(claim, view) : undefined
  if (obstacle) context.warn(`spec.accessModes: all pods that use this PVC run on the same node, because ${obstacle}`)
}

/** Nodes report their support only once the cluster has a replicated volume. Until then, only health can tell. */
function sharingObstacle(claim: PersistentVolumeClaim, view: AdmissionRequest['view']): string | undefined {
  const { storageClassName = '', volumeName = '' } = claim.spec ?? {}
  const provisioner = view.get(storageclasses, '', storageClassName)?.object.provisioner
  const isReplicated = provisioner === volumeDriver || view.get(replicatedVolumes, '', volumeName) !== undefined
  if (!isReplicated && !provisionsFolders(provisioner)) return undefined
  if (!isForManyNodes(claim)) return 'only a ReadWriteMany or ReadOnlyMany PVC can be shared'
  if (!isReplicated) return `the class ${storageClassName} cannot be shared: name the class skein-protected`
  const reports = view.list(nodes).flatMap(({ metadata }) => metadata.annotations?.[volumeSupportAnnotation] ?? [])
  return reports.length === 0 || reports.some((text) => text.includes('"shares":true'))
    ? undefined
    : 'no server supports shared volumes: see skein check'
}
