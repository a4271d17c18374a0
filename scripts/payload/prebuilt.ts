/**
 * The quick build's container runtime: Debian's builds of the Go programs. Only sid has versions that are new enough.
 * They change often and are not locked, so each program must start on this machine before it is bundled.
 */

import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { extractPackage } from '../debian/extract.ts'
import { fetchDebianPackages } from '../debian/fetch.ts'
import { cacheDirectory, fillOnce, readFilled } from '../inputs/cache.ts'
import { fetchLocked, unpackedPackages } from '../inputs/locked-packages.ts'
import { isExact } from '../inputs/mode.ts'
import { run } from '../inputs/run.ts'
import { type GoPin, runtimeGoPins } from './go-pins.ts'
import { buildGoProgram } from './go-programs.ts'
import { withOlderGlibc } from './older-glibc.ts'
import type { PayloadSource } from './pack.ts'
import { debianNames, hostTarget, payloadPackages, type Target } from './packages.ts'

const { architecture, firstGlibc, triplet } = debianNames[hostTarget]
const programFolders = ['usr/sbin', 'usr/bin', 'usr/lib/cni']

/** Fills `output` as a Go build would. Throws if a program is missing, or does not start with the folder `libraries`. */
export function copyPrograms(pin: GoPin, unpacked: string, output: string, libraries: string): void {
  for (const { name } of pin.programs) {
    const folder = programFolders.find((each) => existsSync(join(unpacked, each, name)))
    if (!folder) throw new Error(`the package ${pin.name} has no program ${name}`)
    const program = join(output, name)
    writeFileSync(program, withOlderGlibc(readFilled(unpacked, join(folder, name)), firstGlibc), { mode: 0o755 })
    run([program, '-v'], undefined, { LD_LIBRARY_PATH: libraries, LD_BIND_NOW: '1' })
  }
  writeFileSync(join(output, 'licence'), readFilled(unpacked, `usr/share/doc/${pin.name}/copyright`))
}

function fetchPrebuilt(locked: PayloadSource[]): PayloadSource[] {
  const libraries = join(unpackedPackages(locked.filter(({ name }) => name === 'libseccomp2')), 'usr/lib', triplet)
  const wishes = runtimeGoPins.map(({ name }) => ({ name, suite: 'sid' }))
  return fetchDebianPackages({ cache: 'prebuilt-runtime', architecture, wishes }).map((fetched, index) => ({
    ...fetched,
    file: fillOnce(join(cacheDirectory('prebuilt-runtime'), fetched.sha256), (fresh) => {
      const unpacked = join(fresh, 'unpacked')
      extractPackage(fetched.file, unpacked)
      copyPrograms(runtimeGoPins[index]!, unpacked, fresh, libraries)
      rmSync(unpacked, { recursive: true })
    }),
  }))
}

/** The packages for SKEIN_PAYLOAD=demo. An exact build, or one for another architecture, compiles the runtime. */
export function fetchQuickPackages(target: Target): PayloadSource[] {
  const locked = fetchLocked(payloadPackages(target))
  try {
    if (target === hostTarget && !isExact()) return [...locked, ...fetchPrebuilt(locked)]
  } catch (error) {
    console.error(`cannot use Debian's container runtime: ${(error as Error).message}`)
    console.error('compiling the runtime instead, which takes several minutes the first time')
  }
  return [...locked, ...runtimeGoPins.map((pin) => buildGoProgram(pin, target))]
}
