import { basename, join } from 'node:path'

/** Builds what browsers load, each file compressed by gzip and with its hash in its name. Needs the source tree. */
export async function bundleDashboard(): Promise<Record<string, Blob>> {
  const source = join(import.meta.dir, '../browser')
  const { outputs } = await Bun.build({
    entrypoints: [join(source, 'main.tsx'), join(source, 'style/page.css')],
    target: 'browser',
    minify: true,
    // Editor and terminal are most of it, and are loaded when they are opened.
    splitting: true,
    naming: { entry: '[name]-[hash].[ext]', chunk: 'part-[hash].[ext]' },
    jsx: { runtime: 'automatic', importSource: 'preact', development: false },
    define: { 'process.env.NODE_ENV': '"production"' },
  })
  const compress = async (file: Blob) => new Blob([Bun.gzipSync(await file.arrayBuffer(), { level: 9 })])
  const icon = Bun.file(join(source, 'style/icon.svg'))
  const files = { [`icon-${Bun.hash(await icon.text()).toString(36)}.svg`]: await compress(icon) }
  for (const output of outputs) files[basename(output.path)] = await compress(output)
  return files
}
