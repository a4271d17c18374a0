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

/** The programs that a release must have in their newest version. moment-timezone has the built-in copy of tzdata. */
export const programNames = [
  'containerd',
  'runc',
  'containernetworking-plugins',
  'restic',
  'helm',
  'kubectl',
  'haproxy',
  'bun',
  'moment-timezone',
] as const

export type ProgramName = (typeof programNames)[number]

/** Why a program stays at the version `kept`, although there are newer ones up to `newest`. */
export interface Reason {
  name: ProgramName
  kept: string
  newest: string
  text: string
}

export interface Lock {
  reasons: Reason[]
  others: LockedInput[]
  debian: DebianPackage[]
}

const heading = `# The inputs of the build. scripts/lock writes this file.
# Columns: source, name, version, architecture, SHA-256, path. The hash is that of the file at the path.
# For Go and npm, that file has the version and the hash of every module or package.
# To keep a program that has a newer release, add this line: keep PROGRAM VERSION NEWEST-VERSION REASON
`

export const packageKey = ({ suite, name, architecture }: PackageName): string => `${suite}/${name}:${architecture}`

export function formatLock({ reasons, others, debian }: Lock): string {
  const line = (source: string, { name, version, architecture, sha256, path }: LockedInput | DebianPackage) =>
    `${source} ${name} ${version} ${architecture} ${sha256} ${path}\n`
  const packages = debian.map((each) => line(`debian/${each.suite}`, each)).sort()
  const kept = reasons.map(({ name, kept, newest, text }) => `keep ${name} ${kept} ${newest} ${text}\n`)
  return heading + [...kept, ...others.map((each) => line(each.kind, each)), ...packages].join('')
}

function parseReason(line: string, number: number): Reason {
  const [, word, kept = '', newest = '', text = ''] = /^keep (\S+) (\d\S*) (\d\S*) (\S.*)$/.exec(line) ?? []
  const name = programNames.find((each) => each === word)
  if (name) return { name, kept, newest, text }
  throw new Error(
    `line ${number} of scripts/inputs.lock must be \`keep PROGRAM VERSION NEWEST-VERSION REASON\`, ` +
      `with versions that have no v, and one of these programs: ${programNames.join(', ')}`,
  )
}

export function parseLock(text: string): Lock {
  const lock: Lock = { reasons: [], others: [], debian: [] }
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line === '' || line.startsWith('#')) continue
    if (line.startsWith('keep ')) {
      lock.reasons.push(parseReason(line, index + 1))
      continue
    }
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
