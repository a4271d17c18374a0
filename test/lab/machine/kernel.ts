/** Builds a small User-Mode Linux kernel from Debian's source. Debian's own build lacks the IP families of nftables. */

import { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { extractPackage } from '../../../scripts/debian/extract.ts'
import { cacheDirectory, fillOnce, sha256 } from '../../../scripts/inputs/cache.ts'
import { packageKey, readLock } from '../../../scripts/inputs/lock-file.ts'
import { fetchLocked } from '../../../scripts/inputs/locked-packages.ts'
import { run } from '../../../scripts/inputs/run.ts'
import { labKernelSource } from '../../../scripts/inputs/wanted.ts'

const readOptions = (): string[] =>
  readFileSync(join(import.meta.dir, 'kernel-options.txt'), 'utf8')
    .replaceAll(/#.*/g, '')
    .match(/\S+/g)!
    .map((option) => `CONFIG_${option}${option.includes('=') ? '' : '=y'}`)

/** The disk driver skips a flush, because that request has no segments. machine.long.ts fails without this correction. */
const flushCorrection = 's/i < req->desc_cnt/i < (req->desc_cnt ?: 1)/'

function build(directory: string, wantedOptions: string[]): void {
  const { name, file } = fetchLocked([labKernelSource])[0]!
  console.error(`building the lab's kernel from ${name}; this takes several minutes, once`)
  const source = join(directory, 'source')
  const make = (...args: string[]): string =>
    run(['make', '-s', `-j${availableParallelism()}`, 'ARCH=um', ...args], source)
  extractPackage(file, source)
  run(['tar', '-xf', `usr/src/${name}.tar.xz`, '--strip-components=1', '--exclude=*/drm/amd/include'], source)
  run(['sed', '-i', flushCorrection, 'arch/um/drivers/ubd_kern.c'], source)
  writeFileSync(join(source, 'wanted'), `${wantedOptions.join('\n')}\n`)
  make('KCONFIG_ALLCONFIG=wanted', 'allnoconfig')
  const options = readFileSync(join(source, '.config'), 'utf8').split('\n')
  const dropped = wantedOptions.filter((option) => !options.includes(option))
  if (dropped.length > 0) throw new Error(`${name} does not accept ${dropped.join(', ')}: update kernel-options.txt`)
  make('linux', 'modules')
  make(`INSTALL_MOD_PATH=${directory}`, 'modules_install')
  copyFileSync(join(source, 'linux'), join(directory, 'linux'))
  const modules = join(directory, 'lib/modules')
  for (const path of [join(modules, readdirSync(modules)[0]!, 'build'), source]) rmSync(path, { recursive: true })
}

/** A directory in the user's cache, with the program `linux` and `lib/modules`. */
export function buildKernel(): string {
  const wantedOptions = readOptions()
  const locked = readLock().debian.find((each) => packageKey(each) === packageKey(labKernelSource))!
  return fillOnce(
    join(
      cacheDirectory('machine'),
      `kernel-${sha256([locked.sha256, wantedOptions, flushCorrection].join()).slice(0, 16)}`,
    ),
    (directory) => build(directory, wantedOptions),
  )
}
