/** `scripts/release`: parses its flags and runs the builds. */

import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { version } from '../../package.json'
import { type ClientTarget, clientTargets } from '../executable/client.ts'
import { readCommit } from '../executable/commit.ts'
import { beExact } from '../inputs/mode.ts'
import { saveInputs } from '../inputs/save.ts'
import { debianNames, type Target } from '../payload/packages.ts'
import { assembleRelease } from './assemble.ts'

function readFlags(): { keyFile: string; folder: string; targets: Target[] } {
  try {
    const { key, out, target } = parseArgs({
      options: {
        key: { type: 'string' },
        out: { type: 'string', default: join(import.meta.dir, `../../dist/release-${version}`) },
        target: { type: 'string' },
        // scripts/toolchain.sh has already used it.
        inputs: { type: 'string' },
      },
    }).values
    if (!key) throw new Error('--key is required')
    const targets = Object.keys(debianNames).filter((each) => each === (target ?? each)) as Target[]
    if (targets.length === 0) throw new Error(`unknown target ${target}`)
    return { keyFile: resolve(key), folder: resolve(out), targets }
  } catch (error) {
    const usage = 'usage: scripts/release --key FILE [--out DIRECTORY] [--target linux-x64|linux-arm64] [--inputs FILE]'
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

const flags = readFlags()
try {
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
  const { fingerprint } = await assembleRelease({ ...flags, version, commit, build, clients, saveInputs })
  console.log(`${flags.folder}: skein ${version}, commit ${commit}, signed by ${fingerprint}`)
} catch (error) {
  console.error(`release: ${(error as Error).message}`)
  process.exit(1)
}
