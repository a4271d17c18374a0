import { join } from 'node:path'
import { mustRun, root } from '../executable/built.ts'
import type { Container } from '../lab/container.ts'

/** Packs the built executable into `directory`, and installs that package. The container has no network. */
export async function installFromNpm(container: Container, directory: string): Promise<void> {
  // The executable is there; without scripts npm does not build another.
  mustRun(['npm', 'pack', '--ignore-scripts', '--pack-destination', directory], {}, root)
  const [file] = new Bun.Glob('skein-*.tgz').scanSync(directory)
  await container.output(['npm', 'install', '--global', join(directory, file!)], { timeoutMs: 900_000 })
}
