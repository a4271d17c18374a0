import { defineWarning } from '../../../../framework/warning.ts'

export const volumeSnapshotOrphaned = defineWarning(
  {
    code: 'volume-snapshot-orphaned',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'A volume has snapshots that were taken after the state to which the cluster was restored. Their data is kept.',
    remedy: 'To use or delete a snapshot, create a VolumeSnapshotContent with its handle.',
  },
  (pvc: string, handles: string[]) => ({
    object: pvc,
    text: `the PVC ${pvc} has snapshots without a VolumeSnapshot: ${handles.slice(0, 3).join(', ')}${handles.length > 3 ? ' and more' : ''}`,
    remedy: 'to use or delete one, create a VolumeSnapshotContent with that snapshotHandle',
  }),
)
