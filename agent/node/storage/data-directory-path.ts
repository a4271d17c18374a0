import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { type DataDirectory, dataDirectoryAt } from '../../framework/data-directory.ts'
import { stateDirectoryOf } from '../../worker/runtime/state-directory.ts'

const fileOf = ({ run }: DataDirectory) => join(run, 'name')

/**
 * The path of a data directory under which this machine holds what its node has made: the runtime's state, devices and
 * tables are called after it. Where a link leads to the directory, it may be given by another path now. That one counts
 * once nothing is held any more: after a reboot, or `skein uninstall`.
 */
export function nameInUse(given: string): string {
  try {
    const name = readFileSync(fileOf(dataDirectoryAt(given)), 'utf8')
    const isHeld = existsSync(stateDirectoryOf(dataDirectoryAt(name).worker))
    return isHeld && realpathSync(name) === realpathSync(given) ? name : given
  } catch {
    // Never started, or the link is gone.
    return given
  }
}

/** For the next `nameInUse`. */
export async function rememberName(directory: DataDirectory): Promise<void> {
  const file = fileOf(directory)
  if ((await readPrivateFile(file)) !== directory.root) await writePrivateFile(file, directory.root)
}
