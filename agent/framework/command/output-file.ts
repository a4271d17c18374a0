import { existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { CommandError } from '../command.ts'

/** The absolute path of a file that a command will write. Call it before the work begins. Throws CommandError. */
export function outputFile(path: string): string {
  const file = resolve(path)
  if (existsSync(`${file}/`)) throw new CommandError(`${file} is a directory: name a file in it`)
  if (existsSync(`${dirname(file)}/`)) return file
  throw new CommandError(`cannot find the directory ${dirname(file)}: create it, or choose another file`)
}

/** The user who ran this command with sudo, if the file is in that user's directory. That user could not copy root's private file. */
export function sudoOwner(file: string): { uid: number; gid: number } | undefined {
  const { uid, gid } = statSync(dirname(file))
  return process.getuid?.() === 0 && process.env.SUDO_UID === `${uid}` ? { uid, gid } : undefined
}
