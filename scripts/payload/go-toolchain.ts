/** The locked Go compiler, unpacked from Debian's packages into the user's cache. */

import { homedir } from 'node:os'
import { join } from 'node:path'
import type { PackageName } from '../debian/package.ts'
import { fetchLocked, unpackedPackages } from '../inputs/locked-packages.ts'
import { debianNames, hostTarget, type Target } from './packages.ts'

export interface GoToolchain {
  /** The path of the program `go`. */
  go: string
  /** The variables that it needs. */
  environment: Record<string, string>
  /** Has Go's copyright file. */
  licenceFolder: string
}

export function goCompilerPackages(host: Target): PackageName[] {
  const { architecture } = debianNames[host]
  return ['golang-1.27-go', 'golang-1.27-src'].map((name) => ({ name, suite: 'trixie-backports', architecture }))
}

let unpacked: GoToolchain | undefined

export function goToolchain(): GoToolchain {
  if (unpacked) return unpacked
  const packages = fetchLocked(goCompilerPackages(hostTarget))
  const folder = unpackedPackages(packages)
  // A successor can be a later release of Go.
  const release = packages[0]!.name.split('-')[1]
  const root = join(folder, `usr/lib/go-${release}`)
  unpacked = {
    go: join(root, 'bin/go'),
    // Go has no caches without HOME, and some build servers do not set it.
    environment: { HOME: homedir(), GOROOT: root, GOTOOLCHAIN: 'local' },
    licenceFolder: join(folder, `usr/share/doc/golang-${release}-src`),
  }
  return unpacked
}
