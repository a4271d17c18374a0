/** What an agent does about a DRBD device that release 0.6.0 has set up. Pure. */
import type { ReplicatedVolume, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { Role } from '../../holder/plugin.ts'
import type { DrbdStatus } from './device.ts'
import type { DrbdNote } from './stored-state.ts'

/** Whether the device needs nothing that only release 0.6.0 could do: no promotion, growth, resync or new connection. */
export function mayStay({ spec, status }: ReplicatedVolume, role: Role, drbd: DrbdStatus, note: DrbdNote): boolean {
  if (drbd.disk !== 'UpToDate' || note.ticket !== undefined || status.mirror?.state === 'outdated') return false
  if (!drbd.isPrimary) return role === 'mirror'
  const isAccepted = status.promotion === undefined || status.promotion.accepted === true
  return role === 'primary' && isAccepted && (status.capacityBytes ?? 0) >= spec.sizeBytes
}

/** Whether the primary must record its standby as outdated. DRBD resumes frozen writes itself if the standby connects again. */
export function mustFence({ mirror, handover }: VolumeState, drbd: DrbdStatus): boolean {
  if (!drbd.isPrimary || drbd.disk !== 'UpToDate' || drbd.isInSync || handover?.flushed) return false
  return drbd.isFrozen ? !drbd.isConnected : mirror?.state === 'current'
}
