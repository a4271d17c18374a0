/** The losses of a volume, and whether the lost writes can still be read. Pure. */
import type { LostWrites, ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { HolderReport } from '../holder/report.ts'
import { volumeWritesLost } from './warnings.ts'

export function lossWarnings(
  volume: ReplicatedVolume,
  reports: readonly HolderReport[],
  nodeOf: (name: string) => Node | undefined,
): Warning[] {
  const { lostWrites = [], epoch } = volume.status
  const unstored = reports.flatMap(({ unstoredLoss }) => unstoredLoss ?? []).filter((lost) => lost.epoch > epoch)
  return [...lostWrites, ...unstored].map((lost) => {
    const own = reports.find(({ node }) => node === lost.from)
    const isRemoved = lost.from !== undefined && !nodeOf(lost.from)
    const isReadable = own?.diverged?.length === 1 && !isRemoved && !volume.status.trashedAt
    const diverged = isReadable ? own.diverged![0]!.snapshot : undefined
    return volumeWritesLost(volume, lost, recoveryAdvice(volume, lost, own, isRemoved), own !== undefined, diverged)
  })
}

/** @param own The report of the former primary. */
function recoveryAdvice(
  { metadata, spec: { claim }, status }: ReplicatedVolume,
  { from, epoch }: LostWrites,
  own: HolderReport | undefined,
  isRemoved: boolean,
): string {
  const show = `skein volumes show ${metadata?.name}`
  if (status.purged) return 'the writes are gone, because the volume was purged'
  if (isRemoved) return `${from} has left the cluster, so the writes are gone unless you still have its disk`
  if (status.trashedAt) return `to look for the writes, first run skein volumes undelete ${metadata?.name}`
  if (!from) return `a server that has newer data keeps it as a diverged version: see ${show}`
  const [version, ...others] = own?.diverged ?? []
  if (others.length > 0) return `${from} keeps several diverged versions: to read them, see ${show}`
  if (version)
    return `${from} keeps a diverged version: read it with skein volumes clone ${claim.namespace}/${claim.name} --diverged ${version.snapshot} --to ${claim.name}-recovered --node ${from}`
  if (own && own.epoch >= epoch && hasCaughtUp(own))
    return `${from} has nothing to recover: if its disk was replaced or its diverged version purged, the writes are gone; otherwise none were lost`
  return `only the disk of ${from} has these writes, so do not erase it. If ${from} returns with that disk, it keeps them as a diverged version`
}

/** A holder sets its own writes aside before it accepts the new primary's data. */
const hasCaughtUp = ({ role, lagSeconds, mirror, error }: HolderReport): boolean =>
  !error && (role === 'primary' || lagSeconds !== undefined || mirror?.state === 'in-sync')
