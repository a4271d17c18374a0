import { killOrphans, type SupervisorOptions, supervise } from '../switch/supervisor.ts'
import { changeStored, type FailedTrial, type SettingsTrial, trialVariable } from './stored.ts'

/**
 * Runs the installed executable with the new values, and stores them if it stays healthy. Never rejects, because the node must start
 * afterwards in any case. An interrupted trial is not repeated here, because the node's turn may be over.
 */
export async function runSettingsTrial(file: string, trial: SettingsTrial, options: SupervisorOptions): Promise<void> {
  const { installed, log, signal } = options
  let failure: FailedTrial
  try {
    if (!trial.hasStarted) {
      await changeStored(file, { trial: { ...trial, hasStarted: true } })
      log.info('trying new settings from the cluster', { keys: Object.keys(trial.values).join() })
      await supervise({ path: installed, env: { [trialVariable]: file } }, trial, options, () =>
        changeStored(file, { applied: trial.values, trial: undefined, failure: undefined }),
      )
      return log.info('the node is healthy with the new settings, and keeps them')
    }
    await killOrphans(installed, `${trialVariable}=${file}`)
    failure = { ...trial, reason: 'the server or the service stopped during the trial', isConfirmed: false }
  } catch (error) {
    if (signal.aborted) return
    failure = { ...trial, reason: (error as Error).message }
  }
  log.error('the new settings failed; starting with the previous ones', { reason: failure.reason })
  await changeStored(file, { trial: undefined, failure }).catch((error: Error) =>
    log.error('the result of the trial could not be saved', { error: error.message }),
  )
}
