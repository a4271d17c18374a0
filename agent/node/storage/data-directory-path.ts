import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { type DataDirectory, dataDirectoryAt } from '../../framework/data-directory.ts'
import { stateDirectoryOf } from '../../worker/runtime/state-directory.ts'

const fileOf = ({ run }: DataDirectory) => join(run, 'name')

/**
 * The path under which this data directory is in use. The runtime's state, devices and tables are named after that
 * path, and a symbolic link may give the same directory another one. The given path takes effect once those resources
 * are gone: after a reboot or `skein uninstall`.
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

/** Stores the directory's path for `nameInUse`. */
export async function rememberName(directory: DataDirectory): Promise<void> {
  const file = fileOf(directory)
  if ((await readPrivateFile(file)) !== directory.root) await writePrivateFile(file, directory.root)
}
