import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'

const source = join(import.meta.dir, 'shim.c')
const built = join(import.meta.dir, '../../../dist')

/** The compiled test/shim.c, for LD_PRELOAD. */
export async function shimLibrary(): Promise<string> {
  const name = Bun.hash(await Bun.file(source).bytes()).toString(36)
  const library = join(built, `hypercore-store-shim-${name}.so`)
  if (existsSync(library)) return library
  mkdirSync(built, { recursive: true })
  const part = `${library}.${process.pid}`
  const compiler = Bun.which('cc') ?? Bun.which('gcc')
  if (compiler === null) throw new Error('no C compiler: install gcc and libc6-dev')
  const flags = ['-std=gnu2x', '-shared', '-fPIC', '-O1']
  const child = Bun.spawn([compiler, ...flags, '-o', part, source, '-ldl'], { stderr: 'pipe' })
  const report = await new Response(child.stderr).text()
  if ((await child.exited) !== 0) throw new Error(`${compiler} failed: ${report}`)
  renameSync(part, library)
  return library
}
