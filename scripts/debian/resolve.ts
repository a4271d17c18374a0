/** Chooses packages on a mirror and downloads them into a directory, where each is named after its SHA-256. */

import { Semaphore } from '../../mesh/concurrency/semaphore.ts'
import { hasPackage, packageFile, replaceFile } from '../inputs/cache.ts'
import type { Mirror } from './mirror.ts'
import { type DebianPackage, type PackageName, sourceOf, successorNames } from './package.ts'

const downloads = new Semaphore(6)

async function store(mirror: Mirror, wanted: DebianPackage, directory: string): Promise<boolean> {
  if (hasPackage(directory, wanted)) return true
  const content = await downloads.run(() => mirror.read(wanted))
  if (content) replaceFile(packageFile(directory, wanted), content)
  return content !== undefined
}

/** The newest version in the suite. */
export async function newestVersion(mirror: Mirror, wanted: PackageName): Promise<DebianPackage> {
  for (const name of successorNames(wanted.name)) {
    const [newest] = await mirror.versions({ ...wanted, name })
    if (newest) return newest
  }
  throw new Error(`Debian ${wanted.suite} has no package ${wanted.name} for ${wanted.architecture}`)
}

export async function downloadNewest(mirror: Mirror, wanted: PackageName, directory: string): Promise<DebianPackage> {
  const newest = await newestVersion(mirror, wanted)
  if (await store(mirror, newest, directory)) return newest
  throw new Error(`the mirror lists ${newest.name} ${newest.version}, but does not have its file; try again later`)
}

async function downloadExactly(mirror: Mirror, locked: DebianPackage, directory: string): Promise<boolean> {
  if (await store(mirror, locked, directory)) return true
  // A point release moves security updates into the main repository.
  const moved = (await mirror.versions(locked)).find(({ sha256 }) => sha256 === locked.sha256)
  return moved !== undefined && store(mirror, moved, directory)
}

/**
 * The packages that were downloaded for `locked`, in the same order. Where the mirror lacks a locked version, an exact
 * build fails. Any other build takes what the suite has now, for all packages of that source, because they must match.
 */
export async function downloadLocked(
  mirror: Mirror,
  locked: readonly DebianPackage[],
  { directory, isExact }: { directory: string; isExact: boolean },
): Promise<DebianPackage[]> {
  const found = await Promise.all(locked.map((each) => downloadExactly(mirror, each, directory)))
  const missing = locked.filter((_, index) => !found[index])
  if (isExact && missing.length > 0) {
    throw new Error(
      `the mirror does not have ${missing.map(({ name, version }) => `${name} ${version}`).join(', ')}. ` +
        "Run scripts/lock and commit the result, or build from a release's saved inputs with --inputs FILE",
    )
  }
  const origin = (each: DebianPackage) => `${each.suite}/${sourceOf(each)}`
  const replaced = new Set(missing.map(origin))
  return Promise.all(
    locked.map((each) => (replaced.has(origin(each)) ? downloadNewest(mirror, each, directory) : each)),
  )
}
