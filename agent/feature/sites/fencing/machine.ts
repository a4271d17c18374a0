import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { GuardFiles } from './guard/files.ts'
import * as freezer from './guard/freezer.ts'
import { GuardLauncher } from './guard/launcher.ts'
import { OnLinkHosts } from './hosts.ts'
import { Supervision } from './supervision.ts'

/** All that the agent's side of fencing does to its machine. The failover simulator replaces it. */
export interface Machine {
  files: GuardFiles
  launcher: GuardLauncher
  freezer: freezer.Freezer
  onLink: Pick<OnLinkHosts, keyof OnLinkHosts>
  supervision: Pick<Supervision, keyof Supervision>
}

export interface MachineNeeds {
  options: { worker: { cgroupRoot: string } }
  directory: Pick<DataDirectory, 'worker'>
  log: Logger
}

export function thisMachine({ options, directory, log }: MachineNeeds): Machine {
  const files = GuardFiles.of(directory)
  const supervision = new Supervision(files, options.worker.cgroupRoot, log.child('fencing'))
  const launcher = new GuardLauncher(files, supervision.deviceRoot)
  return { files, launcher, freezer, onLink: new OnLinkHosts(), supervision }
}
