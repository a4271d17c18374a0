import { provisionsFolders } from '../object/local-path.ts'
import type { ApiObject } from '../object/object.ts'
import { forbidden } from '../object/status.ts'
import { volumeDriver } from '../object/volume-kind.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import { persistentvolumeclaims, persistentvolumes, storageclasses } from '../schema/generated/resources.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
} from '../schema/generated/types/core-v1.ts'

/**
 * Refuses a local-path PVC whose data source is a copied or mirrored volume, because it would stay Pending. The mistake is
 * easy: local-path is the default class, and a converted PVC still shows it. Other sources only get a warning.
 * It also refuses a copied or mirrored PVC whose source the API does not store, which would begin empty.
 */
export const localPathSource: AdmissionPlugin = {
  name: 'LocalPathDataSource',
  // Like Kubernetes, the API silently drops some sources before validation, so only this phase sees them.
  mutate({ operation, definition, object, name, view }) {
    if (operation !== 'CREATE' || definition.group !== '' || definition.resource !== 'persistentvolumeclaims') return
    const { spec = {} } = object as PersistentVolumeClaim
    if (view.get(storageclasses, '', spec.storageClassName ?? '')?.object.provisioner !== volumeDriver) return
    const remedy = droppedSourceRemedy(spec)
    if (remedy)
      throw forbidden(definition, name, `the data source would be ignored, and the volume would be empty: ${remedy}`)
  },
  validate({ operation, definition, object, namespace, name, view }) {
    if (operation !== 'CREATE' || definition.group !== '' || definition.resource !== 'persistentvolumeclaims') return
    const { dataSource, storageClassName = '', volumeName } = (object as PersistentVolumeClaim).spec ?? {}
    if (!dataSource || volumeName) return
    if (!provisionsFolders(view.get(storageclasses, '', storageClassName)?.object.provisioner)) return
    if (driverOf(view, namespace, dataSource) !== volumeDriver) return
    const why = `the class ${storageClassName} cannot copy a data source: set storageClassName to copied or mirrored`
    throw forbidden(definition, name, why)
  },
}

function droppedSourceRemedy({ dataSource, dataSourceRef }: PersistentVolumeClaimSpec): string | undefined {
  if (dataSourceRef?.namespace) return "remove dataSourceRef.namespace, and use a source in the PVC's namespace"
  if (dataSourceRef || !dataSource) return undefined
  const kind = `${dataSource.apiGroup ?? ''}/${dataSource.kind}`
  if (kind === '/PersistentVolumeClaim' || kind === 'snapshot.storage.k8s.io/VolumeSnapshot') return undefined
  return 'name a VolumeSnapshot with the apiGroup snapshot.storage.k8s.io, or a PersistentVolumeClaim without an apiGroup'
}

function driverOf(view: ClusterView, namespace: string, { kind, name }: { kind: string; name: string }): unknown {
  const custom = (resource: string, namespace: string, name: unknown): ApiObject | undefined =>
    view.get({ group: 'snapshot.storage.k8s.io', resource }, namespace, String(name))?.object
  const ofClaim = (name = '') => {
    const { volumeName = '' } =
      (view.get(persistentvolumeclaims, namespace, name)?.object as PersistentVolumeClaim)?.spec ?? {}
    return (view.get(persistentvolumes, '', volumeName)?.object as PersistentVolume)?.spec?.csi?.driver
  }
  if (kind === 'PersistentVolumeClaim') return ofClaim(name)
  const snapshot = kind === 'VolumeSnapshot' ? custom('volumesnapshots', namespace, name) : undefined
  if (!snapshot) return undefined
  const content = custom('volumesnapshotcontents', '', snapshot.status?.boundVolumeSnapshotContentName)
  return content?.spec?.driver ?? ofClaim((snapshot.spec?.source as Record<string, string>)?.persistentVolumeClaimName)
}
