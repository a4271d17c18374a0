import { previousFeatureLevel } from '../../../../mesh/log/codec/feature-level.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import type { RunningFeatures } from '../../../framework/lifecycle/running-features.ts'
import { isOnTrial, RestartRequested } from './switch/process.ts'
import { changeState, readState } from './switch/state.ts'

interface Needs {
  mesh: Mesh
  directory: DataDirectory
  running: RunningFeatures
  signal: AbortSignal
  log: Logger
}

export async function start({ mesh, directory, running, signal, log }: Needs): Promise<Started> {
  const folder = directory.upgrade
  const { previous, isBehind } = await readState(folder)
  // After an upgrade by hand, the record may be that of an executable that can no longer return.
  mesh.consensus.heldLevel = previous && Math.max(previous.featureLevel, previousFeatureLevel)
  if (!isBehind || isOnTrial) return {}
  await changeState(folder, { isBehind: undefined })
  running.explainWait('store', 'the cluster needs a newer release: asking the other nodes for it')
  const { catchUp } = await import('./catch-up.ts')
  if (await catchUp(mesh, folder, signal, log.child('upgrade'))) throw new RestartRequested()
  return {}
}
