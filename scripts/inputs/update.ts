/** Computes a new lock file from the pins and from what Debian has now. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageManager } from '../../package.json'
import type { DebianPackage, PackageName } from '../debian/package.ts'
import { askMirror } from '../debian/suite.ts'
import { isOlder } from '../debian/version.ts'
import { clientTargets } from '../executable/client.ts'
import { debianNames, type Target } from '../payload/packages.ts'
import { bunPathInPackage, downloadBun } from './bun-runtime.ts'
import { sha256 } from './cache.ts'
import { formatLock, type Lock, type LockedInput, lockFile, packageKey, readLock } from './lock-file.ts'
import { noticeText } from './notice.ts'
import { lockedVersion, reasonFor } from './programs.ts'
import { checksumFiles, labKernelSource, packagesOfAllBuilds } from './wanted.ts'

function bunEntries(old: Lock): LockedInput[] {
  const version = packageManager.replace('bun@', '')
  return clientTargets.map((target) => {
    const path = bunPathInPackage(target)
    const kept = old.others.find((each) => each.path === path && each.version === version)
    const hash = kept?.sha256 ?? sha256(readFileSync(downloadBun(target, version)))
    const architecture = debianNames[target as Target]?.architecture ?? target
    return { kind: 'bun', name: 'bun', version, architecture, sha256: hash, path }
  })
}

export const newestOnMirror = (wanted: PackageName[]): DebianPackage[] => askMirror('newest', wanted)

/** With `keepsVersions`, the mirror is asked only for packages that the lock file lacks. */
export function debianEntries(old: Lock, keepsVersions: boolean, ask = newestOnMirror): DebianPackage[] {
  const locked = new Map(old.debian.map((each) => [packageKey(each), each]))
  const wanted = packagesOfAllBuilds()
  // The lab's kernel is not shipped, and each new version costs a build, so it changes only with its pin.
  const asked = wanted.filter((each) => (!keepsVersions && each !== labKernelSource) || !locked.has(packageKey(each)))
  for (const [index, newest] of (asked.length > 0 ? ask(asked) : []).entries()) {
    const { name, suite } = asked[index]!
    if (newest.name !== name) throw new Error(`${suite} has replaced ${name} with ${newest.name}; change the pin first`)
    const before = locked.get(packageKey(newest))
    // A mirror that is out of date must not take a security fix out of the lock file.
    if (!before || !isOlder(newest.version, before.version)) locked.set(packageKey(newest), newest)
  }
  return wanted.map((each) => locked.get(packageKey(each))!)
}

/** One line for each package whose version differs. */
export function changes(old: Lock, debian: readonly DebianPackage[]): string[] {
  const versions = new Map(old.debian.map((each) => [packageKey(each), each.version]))
  const changed = debian.filter((each) => versions.get(packageKey(each)) !== each.version)
  const lines = changed.map((each) => `${each.name}: ${versions.get(packageKey(each)) ?? 'none'} -> ${each.version}`)
  return [...new Set(lines)].sort()
}

/** Lists the locked packages of which Debian has a newer version, or says why the mirror could not be asked. */
export function describeUpdates(): string {
  try {
    const old = readLock()
    return describeChanges(changes(old, debianEntries(old, false)))
  } catch (error) {
    return `the lock file was not compared with Debian: ${(error as Error).message}`
  }
}

export const describeChanges = (lines: readonly string[]): string =>
  lines.length === 0
    ? 'Debian has no newer version of a locked package'
    : ['Debian has newer versions, which scripts/lock would take:', ...lines].join('\n')

/** Takes Debian's versions, except those that a reason excuses, and drops the reasons for programs that were updated. */
export function withVersions(old: Lock, others: LockedInput[], newest: readonly DebianPackage[]): Lock {
  const debian = newest.map((each) => {
    const before = old.debian.find((locked) => packageKey(locked) === packageKey(each))
    return before && reasonFor(old, each.name, each.version) ? before : each
  })
  const lock = { ...old, others, debian }
  return { ...lock, reasons: old.reasons.filter(({ name, kept }) => lockedVersion(lock, name) === kept) }
}

/** Writes the lock file and NOTICE, and returns the changes of Debian packages. */
export function updateLock({ keepsVersions }: { keepsVersions: boolean }): string[] {
  const old = readLock()
  const lock = withVersions(old, [...bunEntries(old), ...checksumFiles()], debianEntries(old, keepsVersions))
  writeFileSync(lockFile, formatLock(lock))
  writeFileSync(join(import.meta.dir, '../../NOTICE'), noticeText(lock))
  return changes(old, lock.debian)
}
