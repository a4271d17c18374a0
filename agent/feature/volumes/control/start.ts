import { replicatedVolumesLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { upgradeSteps } from '../../../cluster/level-gate.ts'
import type { Mesh } from '../../../cluster/mesh.ts'
import type { ControllerFactory } from '../../../control/controller-runtime/context.ts'
import type { Started } from '../../../framework/feature.ts'
import type { HolderReports } from '../holder/report.ts'
import { volumeControllers } from './first-use.ts'

interface Needs {
  mesh: Mesh
  holderReports: HolderReports
}

export async function start({
  mesh,
  holderReports,
}: Needs): Promise<Started<{ volumeControllers: ControllerFactory[] }>> {
  async function raiseLevel(): Promise<string | undefined> {
    const lagging = await mesh.consensus.requireLevel(replicatedVolumesLevel)
    return lagging.length === 0 ? undefined : upgradeSteps(lagging, (key) => mesh.nameOf(key) ?? key)
  }
  return { gives: { volumeControllers: volumeControllers({ holderReports, raiseLevel }) } }
}
