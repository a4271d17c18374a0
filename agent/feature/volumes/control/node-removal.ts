import type { ReplicatedVolume } from '../../../../api/object/volume-kind.ts'
import { isCurrentPeer } from '../decision/handover.ts'
import type { HolderReports } from '../holder/report.ts'
import { askNodes, imageNodesOf } from './node-view.ts'

/** Describes the data that no other node is known to have. Volumes in the trash count only for their VolumeSnapshots. */
export async function dataOnlyOn(
  node: string,
  volumes: readonly ReplicatedVolume[],
  holders: HolderReports,
): Promise<string[]> {
  const describe = async (volume: ReplicatedVolume): Promise<string[]> => {
    const {
      spec: { claim },
      status,
    } = volume
    const all = imageNodesOf(volume)
    if (!all.includes(node) || !status.populated || (status.trashedAt && !status.snapshots?.length)) return []
    const reports = await askNodes(
      holders,
      all.filter((other) => other !== node),
      volume,
    )
    const hasOther = reports.some(
      (report) =>
        !report.missing && (report.node === status.primary || report.newest || isCurrentPeer(status, report.node)),
    )
    const pvc = `PVC ${claim.namespace}/${claim.name}`
    if (!hasOther) return [`the last reachable copy of ${pvc}`]
    return status.primary === node && !status.trashedAt ? [`the primary copy of ${pvc}`] : []
  }
  return (await Promise.all(volumes.map(describe))).flat()
}
