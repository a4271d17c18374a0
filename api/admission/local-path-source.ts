import type { ApiObject } from '../object/object.ts'
import { forbidden } from '../object/status.ts'
import { volumeDriver } from '../object/volume-kind.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import { persistentvolumeclaims, persistentvolumes, storageclasses } from '../schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../schema/generated/types/core-v1.ts'

/**
 * Refuses a local-path PVC whose data source is a copied or mirrored volume, because it would begin empty. The mistake is
 * easy: local-path is the default class, and a converted PVC still shows it. Other sources only get a warning.
 */
export const localPathSource: AdmissionPlugin = {
  name: 'LocalPathDataSource',
  validate({ operation, definition, object, namespace, name, view }) {
    if (operation !== 'CREATE' || definition.group !== '' || definition.resource !== 'persistentvolumeclaims') return
    const { dataSource, storageClassName = '', volumeName } = (object as PersistentVolumeClaim).spec ?? {}
    if (!dataSource || volumeName) return
    if (view.get(storageclasses, '', storageClassName)?.object.provisioner !== 'skein/local-path') return
    if (driverOf(view, namespace, dataSource) !== volumeDriver) return
    const why = `the class ${storageClassName} cannot copy a data source: set storageClassName to copied or mirrored`
    throw forbidden(definition, name, why)
  },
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
