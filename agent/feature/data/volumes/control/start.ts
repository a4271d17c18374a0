import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import { nodeDataCall } from '../../../../cluster/rpc.ts'
import { whenServed } from '../../../../control/controller-runtime/built-in-crd.ts'
import type { ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import type { HolderReports } from '../holder/report.ts'
import { volumeControllers } from './first-use.ts'
import { verifySuccessorsCall } from './rpc.ts'

interface Needs {
  localApi: LocalApi
  holderReports: HolderReports
  mesh: Mesh
}

/** The first feature level whose mirrors do not use DRBD. */
const mirrorLevel = 12

export async function start({
  localApi,
  holderReports,
  mesh,
}: Needs): Promise<Started<{ volumeControllers: ControllerFactory[]; branchVolumeControllers: ControllerFactory }>> {
  const isUpgraded = (): boolean => mesh.consensus.featureLevel >= mirrorLevel
  const branchVolumeControllers = whenServed([replicatedVolumes], async (context) =>
    (await import('./controllers.ts')).createControllers(context, holderReports, isUpgraded),
  )
  const check =
    (step: 'dataOnlyOn' | 'unverifiedSuccessors') =>
    async ({ name, onlyMovable }: { name: string; onlyMovable?: boolean }): Promise<string[]> => {
      const volumes = localApi.registry.view().list(replicatedVolumes) as unknown as ReplicatedVolume[]
      return volumes.length === 0
        ? []
        : (await import('./node-removal.ts'))[step](name, volumes, holderReports, onlyMovable)
    }
  return {
    gives: { volumeControllers: volumeControllers(holderReports, isUpgraded), branchVolumeControllers },
    admin: [handle(nodeDataCall, check('dataOnlyOn')), handle(verifySuccessorsCall, check('unverifiedSuccessors'))],
  }
}
