/** `scripts/lock --check`, and the first step of the release gate: compares the lock file with the registries. */

import { tableText } from '../../agent/framework/command/table-text.ts'
import type { DebianPackage } from '../debian/package.ts'
import { isOlder } from '../debian/version.ts'
import { type Lock, type ProgramName, packageKey, programNames, readLock } from './lock-file.ts'
import { lockedVersion, publishedVersions, reasonFor } from './programs.ts'
import { changes, debianEntries, describeChanges, newestOnMirror } from './update.ts'

export interface LockCheck {
  /** Of the programs and all other Debian packages. */
  state: 'current' | 'outdated' | 'unknown'
  /** One for each program that prevents a release. */
  blockers: string[]
  text: string
}

interface Finding {
  name: ProgramName
  state: 'current' | 'kept' | 'OUTDATED' | 'UNKNOWN'
  newest?: string
  remark?: string
}

/** `newest` is undefined if the registry's list is evidently incomplete. */
function judge(lock: Lock, name: ProgramName, newest: string | undefined): Finding {
  const locked = lockedVersion(lock, name)
  if (newest === locked) return { name, newest, state: 'current' }
  const reason = reasonFor(lock, name, newest ?? locked)
  if (reason) return { name, newest, state: 'kept', remark: `${name} stays at ${locked}: ${reason.text}` }
  const remedy = `add this line to scripts/inputs.lock: keep ${name} ${locked} ${newest ?? locked} REASON`
  if (newest) return { name, newest, state: 'OUTDATED', remark: `update ${name} to ${newest}, or ${remedy}` }
  const remark = `the registry does not list ${name} ${locked}, so it may omit newer releases: use another, or ${remedy}`
  return { name, state: 'UNKNOWN', remark }
}

/**
 * These projects publish fixes for earlier minor releases too. The others fix only their newest release. Helm is listed
 * because each of its minor releases is tied to one version of the Kubernetes libraries, which it shares with kubectl.
 */
const followsBranch: ReadonlySet<ProgramName> = new Set(['containerd', 'runc', 'kubectl', 'helm'])

function newestRelease(name: ProgramName, locked: string, versions: readonly string[]): string | undefined {
  if (versions.length === 0) throw new Error('it lists no versions')
  const minor = (version: string) => /^(\d+\.\d+)\.\d+$/.exec(version)?.[1]
  const releases = versions.filter((version) => minor(version) !== undefined && !isOlder(version, locked))
  const candidates = followsBranch.has(name) ? releases.filter((version) => minor(version) === minor(locked)) : releases
  return candidates.sort(Bun.semver.order).at(-1)
}

/** Debian applies HAProxy's fixes to the version of its suite, so each new package counts as a patch release. */
function newestHaproxy(lock: Lock, debian: readonly DebianPackage[]): string {
  const locked = new Map(lock.debian.map((each) => [packageKey(each), each.version]))
  const newer = debian.find((each) => each.name === 'haproxy' && each.version !== locked.get(packageKey(each)))
  return newer?.version ?? lockedVersion(lock, 'haproxy')
}

/** `variables` are for the clients of Go and npm. A registry that cannot be asked is never excused. */
export async function checkLock(
  lock: Lock = readLock(),
  { variables = {}, askDebian = newestOnMirror } = {},
): Promise<LockCheck> {
  let debian: DebianPackage[] | undefined
  const find = async (name: ProgramName): Promise<string | undefined> => {
    if (name !== 'haproxy')
      return newestRelease(name, lockedVersion(lock, name), await publishedVersions(name, variables))
    debian = debianEntries(lock, false, askDebian)
    return newestHaproxy(lock, debian)
  }
  const findings: Finding[] = []
  for (const name of programNames) {
    try {
      findings.push(judge(lock, name, await find(name)))
    } catch (error) {
      const remark = `cannot ask the registry about ${name}: ${(error as Error).message}`
      findings.push({ name, state: 'UNKNOWN', remark })
    }
  }
  const rows = findings.map(({ name, newest = '-', state }) => [name, lockedVersion(lock, name), newest, state])
  const packages = changes(lock, debian?.filter(({ name }) => name !== 'haproxy') ?? [])
  const text = [
    tableText(['PROGRAM', 'LOCKED', 'NEWEST', 'STATE'], rows),
    ...findings.flatMap(({ remark }) => remark ?? []),
    ...(packages.length > 0 ? [describeChanges(packages)] : []),
  ].join('\n')
  const failed = findings.filter(({ state }) => state === 'OUTDATED' || state === 'UNKNOWN')
  const blockers = failed.map(({ remark }) => remark!)
  if (failed.some(({ state }) => state === 'UNKNOWN')) return { state: 'unknown', blockers, text }
  return { state: failed.length + packages.length > 0 ? 'outdated' : 'current', blockers, text }
}
