/** The Bun that goes into the executable. It comes from Bun's own npm package for the target. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ClientTarget, npmPlatform } from '../executable/client.ts'
import { hostTarget } from '../payload/packages.ts'
import { cacheDirectory, fillOnce, sha256 } from './cache.ts'
import { type LockedInput, readLock } from './lock-file.ts'
import { savedInputs } from './mode.ts'
import { run } from './run.ts'

const packageNames: Record<ClientTarget, string> = {
  'linux-x64': '@oven/bun-linux-x64',
  'linux-arm64': '@oven/bun-linux-aarch64',
  'darwin-arm64': '@oven/bun-darwin-aarch64',
  'darwin-x64': '@oven/bun-darwin-x64',
  'windows-x64': '@oven/bun-windows-x64',
}

export const bunPathInPackage = (target: ClientTarget): string =>
  `${packageNames[target]}/bin/bun${target === 'windows-x64' ? '.exe' : ''}`

/** The path of the program, without a check against the lock file. */
export function downloadBun(target: ClientTarget, version: string): string {
  const program = join('node_modules', bunPathInPackage(target))
  // scripts/toolchain.sh puts this machine's Bun here.
  const installed = join(cacheDirectory(`bun-${version}`), program)
  if (existsSync(installed)) return installed
  const folder = fillOnce(cacheDirectory(`bun-${version}-${target}`), (fresh) => {
    console.error(`fetching Bun ${version} for ${target}`)
    writeFileSync(join(fresh, 'package.json'), JSON.stringify({ dependencies: { [packageNames[target]]: version } }))
    const [os, cpu] = npmPlatform(target).split('-')
    run([process.execPath, 'install', '--ignore-scripts', `--os=${os}`, `--cpu=${cpu}`], fresh)
  })
  return join(folder, program)
}

export function lockedBun(target: ClientTarget): LockedInput {
  return readLock().others.find(({ path }) => path === bunPathInPackage(target))!
}

/** The path of the locked program. */
export function bunRuntime(target: ClientTarget): string {
  const locked = lockedBun(target)
  const isLocked = (path: string) => existsSync(path) && sha256(readFileSync(path)) === locked.sha256
  if (target === hostTarget && isLocked(process.execPath)) return process.execPath
  const saved = savedInputs()
  const path = saved ? join(saved, 'bun', locked.architecture, 'bun') : downloadBun(target, locked.version)
  if (isLocked(path)) return path
  throw new Error(
    `${path} is missing or is not the Bun of scripts/inputs.lock${saved ? '' : '; remove it and try again'}`,
  )
}
