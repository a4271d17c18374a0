/** Executables of the last release and of changed trees. A build takes minutes, so only long tests use them. */

import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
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

/** Builds the executable of another commit, or of a changed tree, in `directory`, and gives its path. */
export async function buildRelease(directory: string, { commit = 'HEAD', change }: OtherRelease): Promise<string> {
  const hash = await hashOf(commit)
  await output(['git', 'clone', '--quiet', '--shared', '--no-checkout', root, directory])
  await output(['git', '-C', directory, 'checkout', '--quiet', hash])
  for (const one of [change ?? []].flat()) {
    const file = Bun.file(join(directory, one.file))
    let source = await file.text()
    for (const [from, to] of Object.entries(one.texts)) {
      if (!source.includes(from)) throw new Error(`${one.file} has no ${from}`)
      source = source.replace(from, to)
    }
    await file.write(source)
  }
  const env = { SKEIN_PAYLOAD: 'debian' }
  await output([join(directory, 'scripts/build')], { env, timeoutMs: buildTimeoutMs })
  return join(directory, 'dist/skein')
}

/** The executable of the last release in scripts/releases.json, built once and kept in the user's cache. Do not write to it. */
export async function releaseExecutable(): Promise<string> {
  const { commit } = releases.at(-1)!
  const executable = join(cacheDirectory('releases'), commit, 'skein')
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
