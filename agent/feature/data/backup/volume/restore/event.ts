import type { EventInput } from '../../../../../../api/client/event/event-sink.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import type { Found } from '../store/stores.ts'

/** An automatic restore has no command whose output could tell the PVC's owner that writes are missing. */
export function restoredEvent(
  { namespace, claimName: name, object }: LocalVolume,
  { time }: Found,
  node: string,
): EventInput {
  const metadata = { namespace, name, uid: object.spec?.claimRef?.uid }
  return {
    object: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata },
    type: 'Warning',
    reason: 'Restored',
    message: `The volume was lost, and has been restored on ${node} from its backup of ${time}. Later writes are missing.`,
    component: 'volume-backups',
  }
}
