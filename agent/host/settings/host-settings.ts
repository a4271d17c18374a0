/** Prepares a stock server at each start of its node, so that an upgrade needs no new installation. */
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import { ownsMachine } from '../../worker/host/machine-owner.ts'
import { isService } from '../../worker/shutdown/inhibitor-lock.ts'
import { raiseKernelSettings, restoreKernelSettings } from './kernel-settings.ts'
import { exemptFromNeedrestart, removeNeedrestartExemption } from './needrestart.ts'

/** A failure only causes a warning, and `skein check` shows its effect. */
export function prepareHost({ worker, disablesWorker }: NodeOptions, log: Logger): void {
  // A node without pods that somebody started by hand, as in the demo, may run on a workstation.
  if (!ownsMachine(worker?.cgroupRoot) || process.getuid!() !== 0 || (disablesWorker && !isService())) return
  const warn = (error: string): void => log.warn('a host setting was not applied: see skein check', { error })
  for (const step of [() => raiseKernelSettings().forEach(warn), () => exemptFromNeedrestart()]) {
    try {
      step()
    } catch (error) {
      warn((error as Error).message)
    }
  }
}

export function restoreHost({ worker }: NodeOptions): void {
  if (!ownsMachine(worker?.cgroupRoot) || process.getuid!() !== 0) return
  restoreKernelSettings()
  removeNeedrestartExemption()
}
