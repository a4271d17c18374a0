import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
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

/**
 * PVs name their folders by path. If the directory has moved since its last start and has volumes, this links the former
 * path to it, and returns the link. Throws if something else is there, because pods would keep writing to that.
 */
export async function linkFormerPath(directory: DataDirectory): Promise<string | undefined> {
  const name = await readPrivateFile(fileOf(directory))
  if (!name || !existsSync(directory.volumes)) return undefined
  const former = dataDirectoryAt(name)
  if (existsSync(former.volumes) && realpathSync(former.volumes) === realpathSync(directory.volumes)) return undefined
  if (readdirSync(directory.volumes).every((folder) => folder.startsWith('.'))) return undefined
  // The former directory may be a mount point, or hold the addons that the executable has unpacked since.
  const part = (['root', 'worker'] as const).find((one) => !lstatSync(former[one], { throwIfNoEntry: false }))
  if (part === undefined)
    throw new Error(
      `${directory.root} is a copy of ${former.root}, and pods would keep writing to the volumes in ${former.volumes}. Run skein uninstall, make sure that the copy is current, and rename ${former.worker}. Then repeat this command`,
    )
  mkdirSync(dirname(former[part]), { recursive: true })
  symlinkSync(directory[part], former[part])
  return former[part]
}
