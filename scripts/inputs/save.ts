/** Saves everything that a build downloads in one archive. `scripts/build --inputs FILE` builds from it without a network. */

import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { ClientTarget } from '../executable/client.ts'
import { clientsPin, goPins } from '../payload/go-pins.ts'
import { downloadModules } from '../payload/go-programs.ts'
import { goToolchain } from '../payload/go-toolchain.ts'
import { hostTarget, type Target } from '../payload/packages.ts'
import { bunRuntime, lockedBun } from './bun-runtime.ts'
import { lockFile } from './lock-file.ts'
import { fetchLocked } from './locked-packages.ts'
import { savedInputs } from './mode.ts'
import { run } from './run.ts'
import { packagesOfBuild } from './wanted.ts'

const root = join(import.meta.dir, '../..')

/** An empty module cache shows which files the build needs. Its download folder has the layout of a module proxy. */
function saveGoModules(targets: readonly Target[], staging: string): void {
  const { go, environment } = goToolchain()
  const [usualCache, usualProxy] = run([go, 'env', 'GOMODCACHE', 'GOPROXY'], undefined, environment).split('\n')
  const local = Bun.pathToFileURL(join(usualCache!, 'cache/download')).href
  const variables = {
    GOMODCACHE: join(staging, 'modules'),
    GOFLAGS: '-modcacherw',
    ...(!savedInputs() && { GOPROXY: `${local},${usualProxy}` }),
  }
  for (const target of targets) for (const pin of [...goPins, clientsPin]) downloadModules(pin, target, variables)
  renameSync(join(staging, 'modules/cache/download'), join(staging, 'go'))
}

/** The archive has the compilers for this machine's architecture, so it can be used only on that architecture. */
export function saveInputs(targets: readonly Target[], file: string, clients: readonly ClientTarget[] = []): void {
  mkdirSync(dirname(file), { recursive: true })
  const staging = mkdtempSync(`${file}.new-`)
  try {
    cpSync(lockFile, join(staging, 'inputs.lock'))
    for (const { file: path } of fetchLocked(targets.flatMap((target) => packagesOfBuild(hostTarget, target)))) {
      cpSync(path, join(staging, 'debian', basename(path)))
    }
    for (const target of new Set([hostTarget, ...targets, ...clients])) {
      cpSync(bunRuntime(target), join(staging, 'bun', lockedBun(target).architecture, 'bun'))
    }
    saveGoModules(targets, staging)
    const archive = join(staging, 'archive')
    const members = ['-C', staging, 'inputs.lock', 'bun', 'debian', 'go', '-C', root, 'node_modules']
    run(['tar', '--create', '--gzip', '--sort=name', '--owner=0', '--group=0', '--file', archive, ...members])
    renameSync(archive, file)
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}
