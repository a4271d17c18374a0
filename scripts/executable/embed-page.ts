import { join } from 'node:path'
import type { BunPlugin } from 'bun'
import { bundleDashboard } from '../../agent/feature/operations/dashboard/assets/bundle.ts'

/** Builds the page, and puts it in the place of its embedded.ts: as files, which take no memory until they are asked for. */
export async function embedPagePlugin(dist: string, plugins: BunPlugin[] = []): Promise<BunPlugin> {
  const imports: string[] = []
  const entries: string[] = []
  for (const [index, [name, compressed]] of Object.entries(await bundleDashboard(undefined, plugins)).entries()) {
    const path = join(dist, 'page', `${index}.gz`)
    await Bun.write(path, compressed)
    imports.push(`import page${index} from ${JSON.stringify(path)} with { type: 'file' }`)
    entries.push(`${JSON.stringify(name)}: Bun.file(page${index})`)
  }
  const contents = `${imports.join('\n')}\nexport const pageFiles = async () => ({ ${entries.join(', ')} })\n`
  return {
    name: 'skein-embed-page',
    setup(build) {
      build.onLoad({ filter: /\/dashboard\/assets\/embedded\.ts$/ }, () => ({ contents, loader: 'ts' }))
    },
  }
}
