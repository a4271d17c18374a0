import { mkdir, open, readFile, readlink, realpath, rm, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { CommandError } from '../../framework/command.ts'

const lockRetryMs = 50

/**
 * Replaces a kubeconfig atomically, with mode 600, and returns its previous text. A missing file counts as empty, and a
 * symbolic link stays. Holds kubectl's lock file meanwhile, so that no concurrent change is lost.
 */
export async function editKubeconfig(
  file: string,
  edit: (text: string) => string,
  lockTimeoutMs = 5000,
): Promise<string> {
  try {
    const path = await targetOf(file)
    const found = await stat(path).catch(() => undefined)
    if (found && !found.isFile()) throw new CommandError(`${file} is not a regular file: name another in KUBECONFIG`)
    const read = async (): Promise<string> => {
      const bytes = await readFile(path).catch((error) =>
        error.code === 'ENOENT' ? Buffer.of() : Promise.reject(error),
      )
      // Windows PowerShell redirects output as UTF-16.
      return bytes.toString(bytes[0] === 0xff ? 'utf16le' : 'utf8').replace(/^\ufeff/, '')
    }
    // A file that needs no change may be read-only.
    const unlocked = await read()
    if (edit(unlocked) === unlocked) return unlocked
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await using _lock = await lock(`${file}.lock`, lockTimeoutMs)
    const before = await read()
    const owner = process.geteuid?.() === 0 ? found : undefined
    await writeAtomically(path, edit(before), { owner, temporary: `${path}.${process.pid}.new` })
    return before
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === undefined) throw error
    throw new CommandError(`${file} cannot be replaced (${code}): move it to a directory that you can write to`)
  }
}

/** Also follows a link to a file that does not exist yet. */
async function targetOf(file: string): Promise<string> {
  try {
    return await realpath(file)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    const link = await readlink(file).catch(() => undefined)
    return link === undefined ? file : targetOf(resolve(await realpath(dirname(file)), link))
  }
}

async function lock(path: string, timeoutMs: number): Promise<AsyncDisposable> {
  for (let waitedMs = 0; waitedMs <= timeoutMs; waitedMs += lockRetryMs) {
    try {
      await (await open(path, 'wx', 0o600)).close()
      return { [Symbol.asyncDispose]: () => rm(path, { force: true }) }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
      await Bun.sleep(lockRetryMs)
    }
  }
  throw new CommandError(`another program is changing the kubeconfig: try again, or delete ${path} if none is running`)
}
