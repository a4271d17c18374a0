import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ownUnit, packagedUnit, unitName } from './unit.ts'
import { commandWords, execStartOf, hasExpansions } from './unit-file.ts'

/** The command that systemd runs for this machine's node. */
export interface InstalledUnit {
  /** The unit file or drop-in whose ExecStart counts. */
  file: string
  isDropIn: boolean
  /** False for the unit of a package that nobody has enabled. */
  isInUse: boolean
  /** The words after the executable, without `start`. */
  flags: string[]
  /** False when the command has variables or is not `skein start`, so that `flags` may be incomplete. */
  isUnderstood: boolean
}

/** A drop-in hides those of the same name in later directories. */
const dropInDirectories = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map(
  (top) => `${top}/systemd/system/${unitName}.d`,
)
const enabledLink = `/etc/systemd/system/multi-user.target.wants/${unitName}`

/** Undefined where there is no unit. `root` is for tests. */
export function installedUnit(root = '/'): InstalledUnit | undefined {
  const at = (path: string) => join(root, path)
  const unit = [ownUnit, packagedUnit].map(at).find(existsSync)
  if (unit === undefined) return undefined
  const dropIns = new Map<string, string>()
  for (const directory of dropInDirectories.map(at).filter(existsSync)) {
    for (const name of readdirSync(directory)) {
      if (name.endsWith('.conf') && !dropIns.has(name)) dropIns.set(name, join(directory, name))
    }
  }
  const files = [unit, ...[...dropIns.keys()].sort().map((name) => dropIns.get(name)!)].filter(existsSync)
  const commands = files.map((file) => ({ file, command: execStartOf(readFileSync(file, 'utf8')) }))
  const { file = unit, command = '' } = commands.findLast(({ command }) => command !== undefined) ?? {}
  const words = commandWords(command)
  const start = words.indexOf('start', 1)
  // Before `start` there may be a wrapper such as `nice`, and flags that every command has.
  const executable = Math.max(
    0,
    words
      .slice(0, Math.max(start, 0))
      .findLastIndex((word) => /(^|\/)skein[^/]*$/.test(word) && !word.endsWith('.yaml')),
  )
  return {
    file,
    isDropIn: file !== unit,
    isInUse: unit === at(ownUnit) || existsSync(at(enabledLink)),
    flags: start < 0 ? [] : [...words.slice(executable + 1, start), ...words.slice(start + 1)],
    isUnderstood: command === '' || (start > 0 && !hasExpansions(command)),
  }
}
