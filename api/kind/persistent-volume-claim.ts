import type { ApiObject } from '../object/object.ts'
import type { Strategy } from '../resource/definition.ts'
import { fillDataSources } from '../schema/default/data-source.ts'
import type { PersistentVolumeClaimSpec, TypedLocalObjectReference } from '../schema/generated/types/core-v1.ts'

/** Upstream: persistentvolumeclaimStrategy. */
export const pvcStrategy: Strategy = {
  returnsDeleted: true,
  prepareForCreate: (claim) => prepare(claim, undefined),
  prepareForUpdate: prepare,
}

function prepare({ spec }: ApiObject, current: ApiObject | undefined): void {
  if (!spec) return
  const [claim, before] = [spec, current?.spec] as [PersistentVolumeClaimSpec, PersistentVolumeClaimSpec | undefined]
  // Of another namespace: a feature that upstream has switched off.
  if (claim.dataSourceRef?.namespace && !before?.dataSourceRef) delete claim.dataSourceRef
  const wasFilled = before?.dataSource ?? before?.dataSourceRef
  if (!wasFilled && !claim.dataSourceRef && claim.dataSource && !isCopied(claim.dataSource)) delete claim.dataSource
  fillDataSources(claim)
}

/** The first field was only ever heard for these; clients that set another get an empty volume, as they always did. */
function isCopied({ apiGroup = '', kind }: TypedLocalObjectReference): boolean {
  return apiGroup === '' ? kind === 'PersistentVolumeClaim' : isSnapshot(apiGroup, kind)
}

function isSnapshot(apiGroup: string, kind: string): boolean {
  return apiGroup === 'snapshot.storage.k8s.io' && kind === 'VolumeSnapshot'
}
