/** Executables of earlier commits and of changed trees. A build takes minutes, so only long tests use them. */

import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { machineMirrors } from '../../scripts/debian/suite.ts'
import releases from '../../scripts/releases.json'
import { output, run } from './command.ts'

const root = resolve(import.meta.dir, '../..')
const buildTimeoutMs = 1_800_000

export interface OtherRelease {
  /** What it is built from; HEAD by default. */
  commit?: string
  /** Changes to its files, which stay no longer than the build. */
  change?: Change | Change[]
}

export interface Change {
  file: string
  texts: Record<string, string>
}

async function hashOf(commit: string): Promise<string> {
  const { exitCode, stdout } = await run(['git', '-C', root, 'rev-parse', '--verify', `${commit}^{commit}`])
  if (exitCode !== 0) throw new Error(`this clone does not have the commit ${commit}: run git fetch --unshallow`)
  return stdout.trim()
}

/** Commits up to 0.3.0 have no lock file, and refuse a Debian package whose upstream version has moved on. */
async function acceptNewerPackages(directory: string): Promise<void> {
  const file = Bun.file(join(directory, 'scripts/debian/fetch.ts'))
  if (existsSync(join(directory, 'scripts/inputs.lock')) || !(await file.exists())) return
  const source = await file.text()
  await file.write(source.replace('{upstream ? ', '{false ? ').replace('  checkVersions(wishes, found)\n', ''))
  // Otherwise the executable would call its commit modified.
  await output(['git', '-C', directory, 'update-index', '--assume-unchanged', 'scripts/debian/fetch.ts'])
}

/** Builds the executable of another commit, or of a changed tree, in `directory`, and gives its path. */
export async function buildRelease(directory: string, { commit = 'HEAD', change }: OtherRelease): Promise<string> {
  const hash = await hashOf(commit)
  await output(['git', 'clone', '--quiet', '--shared', '--no-checkout', root, directory])
  await output(['git', '-C', directory, 'checkout', '--quiet', hash])
  await acceptNewerPackages(directory)
  for (const one of [change ?? []].flat()) {
    const file = Bun.file(join(directory, one.file))
    let source = await file.text()
    for (const [from, to] of Object.entries(one.texts)) {
      if (!source.includes(from)) throw new Error(`${one.file} has no ${from}`)
      source = source.replace(from, to)
    }
    await file.write(source)
  }
  // Releases up to 0.3.0 do not find the mirror with every form of apt sources.
  const env = { SKEIN_DEBIAN_MIRROR: machineMirrors().main, SKEIN_PAYLOAD: 'debian' }
  await output([join(directory, 'scripts/build')], { env, timeoutMs: buildTimeoutMs })
  return join(directory, 'dist/skein')
}

/** The executable of a commit, built once and kept in the user's cache. Do not write to it. */
export async function commitExecutable(commit: string): Promise<string> {
  const executable = join(cacheDirectory('releases'), await hashOf(commit), 'skein')
  if (existsSync(executable)) return executable
  console.log(`building ${executable}`)
  await mkdir(dirname(executable), { recursive: true })
  const checkout = await mkdtemp(`${executable}-`)
  try {
    await rename(await buildRelease(checkout, { commit }), executable)
  } finally {
    await rm(checkout, { recursive: true, force: true })
  }
  return executable
}

const lastRelease: string = releases.at(-1)!.version

/** The executable of a release in scripts/releases.json, by default of the last one. */
export function releaseExecutable(version: string = lastRelease): Promise<string> {
  const release = releases.find((listed) => listed.version === version)
  if (release === undefined) throw new Error(`scripts/releases.json does not list ${version}`)
  return commitExecutable(release.commit)
}
