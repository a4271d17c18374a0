/**
 * The C compiler for runc and the file server, unpacked from locked packages of Debian 12. It runs with that release's loader and libraries,
 * and links against them, so the result does not depend on the distribution of the machine that builds.
 */

import { readdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { extractPackage } from '../debian/extract.ts'
import type { PackageName } from '../debian/package.ts'
import { cacheDirectory, fillOnce, sha256 } from '../inputs/cache.ts'
import { fetchLocked } from '../inputs/locked-packages.ts'
import { debianNames, hostTarget, type Target } from './packages.ts'

const gcc = 12
const compilerLibraries = [
  'libbinutils',
  'libc6',
  'libctf0',
  'libgmp10',
  'libisl23',
  'libjansson4',
  'libmpc3',
  'libmpfr6',
  'libzstd1',
  'zlib1g',
]
const targetLibraries = [
  'libc6',
  'libc6-dev',
  `libgcc-${gcc}-dev`,
  'libgcc-s1',
  'libseccomp-dev',
  'libseccomp2',
  'linux-libc-dev',
]

export function cToolchainPackages(host: Target, target: Target): PackageName[] {
  const suffix = `-${debianNames[target].triplet.replace('_', '-')}`
  const cross = host === target ? '' : suffix
  const compiler = [`gcc-${gcc}${cross}`, `cpp-${gcc}${cross}`, `binutils${suffix}`, ...compilerLibraries]
  const of = (machine: Target, names: string[]) =>
    names.map((name) => ({ name, suite: 'bookworm', architecture: debianNames[machine].architecture }))
  return [...of(host, compiler), ...of(target, targetLibraries)]
}

/** An absolute link would lead to this machine's own libraries. */
function makeLinksRelative(root: string): void {
  for (const { name, parentPath } of readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isSymbolicLink(),
  )) {
    const link = join(parentPath, name)
    const destination = readlinkSync(link)
    if (!destination.startsWith('/')) continue
    rmSync(link)
    symlinkSync(relative(parentPath, join(root, destination)), link)
  }
}

/** Writes a script into `root` for gcc and for each program that gcc starts. */
function writeLaunchers(root: string, target: Target): void {
  const host = debianNames[hostTarget]
  const { triplet } = debianNames[target]
  const internal = `usr/lib/${target === hostTarget ? 'gcc' : 'gcc-cross'}/${triplet}/${gcc}`
  const programs = {
    // -B finds the other scripts, and the target's start files and headers.
    gcc: `usr/bin/${triplet}-gcc-${gcc} --sysroot="$r" -B"$r/" -B"$r/usr/lib/gcc/${triplet}/${gcc}/" -fno-use-linker-plugin -fno-lto`,
    cc1: `${internal}/cc1`,
    collect2: `${internal}/collect2`,
    as: `usr/bin/${triplet}-as`,
    ld: `usr/bin/${triplet}-ld.bfd`,
  }
  const loader = `"$r"/lib/${host.triplet}/${host.loader} --library-path "$r/lib/${host.triplet}:$r/usr/lib/${host.triplet}"`
  for (const [name, command] of Object.entries(programs)) {
    writeFileSync(join(root, name), `#!/bin/sh\nr=\${0%/*}\nexec ${loader} "$r"/${command} "$@"\n`, { mode: 0o755 })
  }
}

/** The path of gcc for the target. It changes with the locked versions. */
export function cCompiler(target: Target): string {
  const packages = fetchLocked(cToolchainPackages(hostTarget, target))
  const id = sha256(packages.map((each) => each.sha256).join()).slice(0, 16)
  const root = fillOnce(join(cacheDirectory('c-toolchain'), id), (fresh) => {
    for (const { file } of packages) extractPackage(file, fresh)
    makeLinksRelative(fresh)
    writeLaunchers(fresh, target)
  })
  return join(root, 'gcc')
}

/** The variables with which cgo compiles for the target and links libseccomp. */
export function cgoEnvironment(target: Target): Record<string, string> {
  return {
    CGO_ENABLED: '1',
    CC: `"${cCompiler(target)}"`,
    // pkg-config would find this machine's libseccomp.
    PKG_CONFIG: 'true',
    CGO_CPPFLAGS: '',
    CGO_CFLAGS: '-O2 -fstack-protector-strong',
    CGO_LDFLAGS: '-lseccomp',
  }
}
