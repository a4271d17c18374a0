import { readFileSync, statSync } from 'node:fs'
import { readConfigText } from '../../../../config/config-text.ts'
import { ComposeError } from '../file/findings.ts'
import type { Host } from '../file/project.ts'

const maxFileBytes = 512 * 1024

function checked(path: string): string {
  const stat = statSync(path, { throwIfNoEntry: false })
  if (!stat) throw new ComposeError(path, 'there is no such file')
  if (!stat.isFile() && path !== '/dev/null') throw new ComposeError(path, 'this is not a regular file')
  if (stat.size > maxFileBytes)
    throw new ComposeError(path, 'the file is larger than 512 KiB; use a bind mount for large files')
  return path
}

/** The files and the environment of this process. */
export function localHost(): Host {
  return {
    directory: process.cwd(),
    // sudo removes PWD, which many Compose files use.
    environment: new Map(Object.entries({ PWD: process.cwd(), ...process.env }) as [string, string][]),
    kindOf(path) {
      const stat = statSync(path, { throwIfNoEntry: false })
      return stat && (stat.isDirectory() ? 'directory' : 'file')
    },
    text(path) {
      const { text, isGuessed } = readConfigText(checked(path))
      const unclear = isGuessed
        ? text.split('\n').findIndex((line) => !line.trimStart().startsWith('#') && /\P{ASCII}/u.test(line))
        : -1
      if (unclear >= 0)
        throw new ComposeError(`${path}:${unclear + 1}`, 'this line is not valid UTF-8; save the file as UTF-8')
      return text
    },
    bytes: (path) => readFileSync(checked(path)),
  }
}
