import { createPrivateDirectory } from '../../../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { asSupervisor } from '../switch/launch.ts'
import { isOnTrial } from '../switch/process.ts'
import { readStored } from './stored.ts'

/** Runs a pending trial of new settings. Throws the signal's reason. */
export async function superviseSettings(
  directory: DataDirectory,
  log: Logger,
  signal: AbortSignal,
  candidateReady: () => void,
): Promise<void> {
  const { trial } = await readStored(directory.clusterSettings)
  if (trial === undefined || isOnTrial) return
  const { runSettingsTrial } = await import('./trial.ts')
  await createPrivateDirectory(directory.upgrade)
  await asSupervisor(directory, { log, signal }, candidateReady, (options) =>
    runSettingsTrial(directory.clusterSettings, trial, options),
  )
}
