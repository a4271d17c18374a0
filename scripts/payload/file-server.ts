/** Packs NFS-Ganesha as an image layer: `dist/file-server-TARGET.tar.zst` and `.json` beside it. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LayerFacts } from '../../agent/payload/embedded.ts'
import { writeTar } from '../../agent/payload/tar.ts'
import { cacheDirectory, fillOnce, readFilled, replaceFile, sha256 } from '../inputs/cache.ts'
import { run } from '../inputs/run.ts'
import { cCompiler } from './c-toolchain.ts'
import { extract, isDemo, nestedLevel, type PayloadSource } from './pack.ts'
import { fileServerPins, fileServerSharedPins, type Target } from './packages.ts'

export const fileServerArchivePath = (target: Target, dist: string): string =>
  join(dist, `file-server-${target}.tar.zst`)

function compileFixes(target: Target): Uint8Array {
  const source = join(import.meta.dir, 'ganesha-fixes.c')
  const command = [cCompiler(target), '-std=gnu2x', '-shared', '-fPIC', '-O2', '-Wall', '-Werror', '-s']
  const id = sha256(JSON.stringify([command, readFileSync(source, 'utf8')])).slice(0, 16)
  const folder = fillOnce(join(cacheDirectory('file-server'), id), (fresh) => {
    run([...command, '-o', join(fresh, 'library'), source])
  })
  return readFilled(folder, 'library')
}

export function distributeFileServer(target: Target, packages: PayloadSource[], dist: string): LayerFacts {
  const files = [...fileServerPins, ...fileServerSharedPins].flatMap((pin) => extract(pin, packages, target).files)
  // The demo's build has no C compiler.
  if (!isDemo(packages))
    files.push({ path: 'lib/ganesha-fixes.so', mode: 0o644, content: Buffer.from(compileFixes(target)) })
  const tar = writeTar(files)
  const archive = Bun.zstdCompressSync(tar, { level: nestedLevel(packages) })
  const facts = { sha256: sha256(archive), tarSha256: sha256(tar), sizeBytes: archive.length }
  replaceFile(fileServerArchivePath(target, dist), archive)
  replaceFile(join(dist, `file-server-${target}.json`), JSON.stringify(facts))
  return facts
}
