/** `scripts/release`: parses its flags and runs the builds. */

import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { version } from '../../package.json'
import { type ClientTarget, clientTargets } from '../executable/client.ts'
import { readCommit } from '../executable/commit.ts'
import { bunRuntime } from '../inputs/bun-runtime.ts'
import { readLock } from '../inputs/lock-file.ts'
import { fetchLocked } from '../inputs/locked-packages.ts'
import { beExact } from '../inputs/mode.ts'
import { saveInputs } from '../inputs/save.ts'
import { checksumFiles, packagesOfBuild } from '../inputs/wanted.ts'
import { debianNames, hostTarget, type Target } from '../payload/packages.ts'
import { assembleRelease } from './assemble.ts'
import { readSigningKey } from './sign.ts'

function readFlags(): { keyFile: string; folder: string; targets: Target[]; isCheck: boolean } {
  try {
    const { key, out, target, check } = parseArgs({
      options: {
        key: { type: 'string' },
        out: { type: 'string', default: join(import.meta.dir, `../../dist/release-${version}`) },
        target: { type: 'string' },
        check: { type: 'boolean', default: false },
        // scripts/toolchain.sh has already used it.
        inputs: { type: 'string' },
      },
    }).values
    if (!key) throw new Error('--key is required')
    const targets = Object.keys(debianNames).filter((each) => each === (target ?? each)) as Target[]
    if (targets.length === 0) throw new Error(`unknown target ${target}`)
    return { keyFile: resolve(key), folder: resolve(out), targets, isCheck: check }
  } catch (error) {
    const usage =
      'usage: scripts/release --key FILE [--out DIRECTORY] [--target linux-x64|linux-arm64] [--inputs FILE] [--check]'
    console.error(`release: ${(error as Error).message}; ${usage}`)
    process.exit(2)
  }
}

function build(target: ClientTarget, outfile: string, kind = ['--package', 'deb']): void {
  const script = join(import.meta.dir, '../executable/build.ts')
  const flags = ['--target', target, '--outfile', outfile, ...kind, '--sbom', '--exact']
  const { success } = Bun.spawnSync([process.execPath, script, ...flags], { stdout: 'ignore', stderr: 'inherit' })
  if (!success) throw new Error(`the build for ${target} failed`)
  console.log(`built ${basename(outfile)}`)
}

/** Fails before the first build if the lock file is out of date, or if one of its versions is no longer available. */
function fetchInputs(targets: readonly Target[], clients: readonly ClientTarget[]): void {
  const { others } = readLock()
  const changed = checksumFiles().find(({ sha256 }) => !others.some((locked) => locked.sha256 === sha256))
  if (changed) throw new Error(`${changed.path} differs from scripts/inputs.lock; run scripts/lock --keep-versions`)
  for (const target of targets) fetchLocked(packagesOfBuild(hostTarget, target))
  for (const target of clients) bunRuntime(target)
}

const { isCheck, ...flags } = readFlags()
try {
  const { fingerprint } = readSigningKey(flags.keyFile)
  const commit = readCommit()
  if (commit === 'unknown') throw new Error('a release needs its commit: run it in a clone in which git status works')
  if (commit.endsWith('-modified')) throw new Error('there are uncommitted changes; commit or stash them first')
  if ((process.env.SKEIN_PAYLOAD ?? 'debian') !== 'debian')
    throw new Error('a release needs the container runtime, kubectl and Helm; unset SKEIN_PAYLOAD')
  beExact()
  const clients = {
    targets: flags.targets.length === 1 ? flags.targets : clientTargets,
    build: (target: ClientTarget, outfile: string) => build(target, outfile, ['--client']),
  }
  fetchInputs(flags.targets, clients.targets)
  if (isCheck) console.log(`skein ${version}, commit ${commit}, has its locked inputs, and the key ${fingerprint}`)
  else {
    await assembleRelease({ ...flags, version, commit, build, clients, saveInputs })
    console.log(`${flags.folder}: skein ${version}, commit ${commit}, signed by ${fingerprint}`)
  }
} catch (error) {
  console.error(`release: ${(error as Error).message}`)
  process.exit(1)
}
