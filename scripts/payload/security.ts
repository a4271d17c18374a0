/** Which packed parts have newer versions in Debian's suites. As a program: says so; its exit status is 1 then. */

import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { PayloadPackage } from '../../agent/payload/manifest.ts'
import { readManifest } from '../../agent/payload/unpack.ts'
import { machineMirrors, run, withSuite } from '../debian/suite.ts'
import { archivePath } from './pack.ts'
import { debianNames, packagePins, type Target } from './packages.ts'

type Version = Pick<PayloadPackage, 'name' | 'version'>

/** By Debian's rules, which dpkg knows. */
export function isOlder(version: string, than: string): boolean {
  return Bun.spawnSync(['dpkg', '--compare-versions', version, 'lt', than]).exitCode === 0
}

/** A line for each packed package of which a suite offers a newer version, with what to do. */
export function newerVersions(packed: readonly Version[], offered: readonly Version[]): string[] {
  return packed.flatMap(({ name, version }) => {
    const newest = offered.find((candidate) => candidate.name === name)?.version
    if (newest === undefined || !isOlder(version, newest)) return []
    const { upstream } = packagePins.find((pin) => pin.name === name)!
    const remedy = newest.startsWith(upstream) ? 'scripts/build --update-packages' : 'scripts/payload/packages.ts'
    return [`${name} ${version} is bundled, Debian has ${newest}: ${remedy}`]
  })
}

/** The newest versions of the payload's packages, of Debian's main archive and its security updates. Asks the mirror. */
function offeredVersions(target: Target): Version[] {
  const { architecture } = debianNames[target]
  const mirrors = machineMirrors()
  return [...new Set(packagePins.map(({ suite }) => suite))].flatMap((suite) =>
    withSuite({ suite, architecture, hasty: true }, mirrors, (options) => {
      const names = packagePins.filter((pin) => pin.suite === suite).map(({ name }) => `${name}:${architecture}`)
      const text = run(['apt-cache', ...options, 'show', '--no-all-versions', ...names])
      return [...text.matchAll(/^Package: (.+)\n(?:.+\n)*?Version: (.+)$/gm)].map(([, name, version]) => ({
        name: name!,
        version: version!,
      }))
    }),
  )
}

/** Compares what scripts/build last packed. A mirror that cannot be asked is no failure, and is told. */
export async function compareWithDebian(target: Target, dist: string): Promise<{ newer: string[]; text: string }> {
  try {
    const path = archivePath(target, dist)
    const { packages } = await readManifest({ path, offsetBytes: 0, sizeBytes: statSync(path).size })
    const newer = newerVersions(packages, offeredVersions(target))
    const text = newer.length > 0 ? newer.join('\n') : 'bundled packages: Debian has no newer versions'
    return { newer, text }
  } catch (error) {
    const [first] = (error as Error).message.split('\n').filter((line) => /^E: /.test(line))
    return { newer: [], text: `bundled packages: not compared with Debian's (${first ?? (error as Error).message})` }
  }
}

if (import.meta.main) {
  const { newer, text } = await compareWithDebian(
    `linux-${process.arch}` as Target,
    join(import.meta.dir, '../../dist'),
  )
  console.log(text)
  process.exitCode = newer.length > 0 ? 1 : 0
}
