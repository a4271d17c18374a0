/** What `skein start` does about upgrades before and after it runs the node. */

import { statSync, writeSync } from 'node:fs'
import { UpgradeNeeded } from '../../../../../mesh/log/codec/feature-level.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { readStatus } from '../../../../framework/status.ts'
import {
  installedExecutable,
  isOnTrial,
  RestartRequested,
  refusalVariable,
  restart,
  startArguments,
  TrialRefused,
} from './process.ts'
import { changeState, readState } from './state.ts'
import type { SupervisorOptions } from './supervisor.ts'

/** Runs a pending trial. Does not return if the installed executable was replaced, and throws the signal's reason. */
export async function superviseUpgrade(
  directory: DataDirectory,
  log: Logger,
  signal: AbortSignal,
  candidateReady: () => void,
): Promise<void> {
  const folder = directory.upgrade
  const refusal = process.env[refusalVariable]
  if (isOnTrial && refusal) {
    await (await import('./refusal.ts')).reportRefusal(folder, refusal, () => writeSync(1, '\n'))
    process.exit(0)
  }
  const { trial } = await readState(folder)
  if (trial === undefined || isOnTrial) return
  const { runTrial } = await import('./supervisor.ts')
  const before = statSync(installedExecutable).ino
  await asSupervisor(directory, { log, signal }, candidateReady, (options) => runTrial(trial, options))
  if (statSync(installedExecutable).ino !== before) restart()
}

/** Runs a trial of this node while no other process can. Throws the signal's reason. */
export async function asSupervisor(
  { upgrade: folder, statusSocket }: DataDirectory,
  { log, signal }: Pick<SupervisorOptions, 'log' | 'signal'>,
  candidateReady: () => void,
  run: (options: SupervisorOptions) => Promise<void>,
): Promise<void> {
  using _lock = (await import('./trial-lock.ts')).lockTrial(folder)
  let wasReady = false
  const readHealth = async () => {
    const status = await readStatus(statusSocket)
    if (status?.ready && !wasReady) candidateReady()
    wasReady ||= status?.ready === true
    return status
  }
  await run({ folder, installed: installedExecutable, args: startArguments(), readHealth, signal, log })
  signal.throwIfAborted()
}

const needsUpgrade = (error: unknown): boolean =>
  error instanceof UpgradeNeeded || (error instanceof Error && needsUpgrade(error.cause))

/** Starts the stopped node again if it ended for an upgrade, or if a peer's executable may solve its problem. */
export async function restartForUpgrade({ upgrade: folder }: DataDirectory, reason: unknown): Promise<void> {
  if (reason instanceof TrialRefused) await (await import('./refusal.ts')).startReporter(reason.message)
  if (isOnTrial) return
  if (reason instanceof RestartRequested) restart()
  if (!needsUpgrade(reason) || !(await readState(folder)).trustedKeys?.length) return
  await changeState(folder, { isBehind: true })
  restart()
}
