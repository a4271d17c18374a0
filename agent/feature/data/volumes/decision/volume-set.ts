import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { nameOf } from '../../../../control/object/meta.ts'

/** The volume and all that are linked to it, directly or through others, ordered by name. */
export function setOf(
  first: ReplicatedVolume,
  linkedTo: (member: ReplicatedVolume) => ReplicatedVolume[],
): ReplicatedVolume[] {
  const found = new Map([[nameOf(first), first]])
  for (const member of found.values()) {
    for (const other of linkedTo(member))
      if (!other.status.trashedAt && !found.has(nameOf(other))) found.set(nameOf(other), other)
  }
  return [...found.values()].sort((one, other) => nameOf(one).localeCompare(nameOf(other)))
}
