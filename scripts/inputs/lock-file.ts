/** scripts/inputs.lock: one line for each input of the build, with its version and SHA-256. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DebianPackage, PackageName } from '../debian/package.ts'

export const lockFile = join(import.meta.dir, '../inputs.lock')

/** Bun's program for an architecture, or a set of Go or npm packages whose hashes are in the file `path`. */
export interface LockedInput {
  kind: 'bun' | 'go' | 'npm'
  name: string
  version: string
  /** `all` if the input suits every architecture. */
  architecture: string
  sha256: string
  path: string
}

export interface Lock {
  others: LockedInput[]
  debian: DebianPackage[]
}

const heading = `# The inputs of the build. scripts/lock writes this file.
# Columns: source, name, version, architecture, SHA-256, path. The hash is that of the file at the path.
# For Go and npm, that file has the version and the hash of every module or package.
`

export const packageKey = ({ suite, name, architecture }: PackageName): string => `${suite}/${name}:${architecture}`

export function formatLock({ others, debian }: Lock): string {
  const line = (source: string, { name, version, architecture, sha256, path }: LockedInput | DebianPackage) =>
    `${source} ${name} ${version} ${architecture} ${sha256} ${path}\n`
  const packages = debian.map((each) => line(`debian/${each.suite}`, each)).sort()
  return heading + [...others.map((each) => line(each.kind, each)), ...packages].join('')
}

export function parseLock(text: string): Lock {
  const lock: Lock = { others: [], debian: [] }
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line === '' || line.startsWith('#')) continue
    const match = /^(bun|go|npm|debian\/(\S+)) (\S+) (\S+) (\S+) ([0-9a-f]{64}) (\S+)$/.exec(line)
    if (!match) throw new Error(`line ${index + 1} of scripts/inputs.lock is damaged; restore the file from git`)
    const [, kind, suite, name = '', version = '', architecture = '', sha256 = '', path = ''] = match
    const input = { name, version, architecture, sha256, path }
    if (suite) lock.debian.push({ ...input, suite })
    else lock.others.push({ ...input, kind: kind as LockedInput['kind'] })
  }
  return lock
}

export const readLock = (): Lock => parseLock(readFileSync(lockFile, 'utf8'))
