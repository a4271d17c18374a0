import { basename, dirname, join } from 'node:path'
import type { BunPlugin } from 'bun'

const source = join(import.meta.dir, '../browser')

/**
 * Builds what browsers load, each file compressed by gzip and with its hash in its name. Needs the source tree. The views in
 * `features` are included: see browser/extension/feature-view.ts.
 */
export async function bundleDashboard(
  features = join(import.meta.dir, '../../..'),
  plugins: BunPlugin[] = [],
): Promise<Record<string, Blob>> {
  const { outputs } = await Bun.build({
    entrypoints: [join(source, 'main.tsx'), join(source, 'style/page.css')],
    target: 'browser',
    minify: true,
    // Editor and terminal are most of it, and are loaded when they are opened.
    splitting: true,
    naming: { entry: '[name]-[hash].[ext]', chunk: 'part-[hash].[ext]' },
    jsx: { runtime: 'automatic', importSource: 'preact', development: false },
    define: { 'process.env.NODE_ENV': '"production"' },
    plugins: [...plugins, featureViewsPlugin(features)],
  })
  if (outputs.filter(({ path }) => path.endsWith('.css')).length > 1) {
    throw new Error(
      "a dashboard script imports a style sheet, which browsers would not load: use the feature's view/style.css",
    )
  }
  const compress = async (file: Blob) => new Blob([Bun.gzipSync(await file.arrayBuffer(), { level: 9 })])
  const icon = Bun.file(join(source, 'style/icon.svg'))
  const files = { [`icon-${Bun.hash(await icon.text()).toString(36)}.svg`]: await compress(icon) }
  for (const output of outputs) files[basename(output.path)] = await compress(output)
  return files
}

/** Replaces two placeholders with imports of the features' views and style sheets, sorted by the features' names. */
function featureViewsPlugin(features: string): BunPlugin {
  const having = (file: string) =>
    [...new Bun.Glob(`*/*/view/${file}`).scanSync(features)]
      .map((path) => dirname(dirname(path)))
      .sort((a, b) => (basename(a) < basename(b) ? -1 : 1))
  const quotedPath = (name: string, file: string) => JSON.stringify(join(features, name, 'view', file))
  const names = having('index.tsx')
  const imports = names.map((name, index) => `import { view as view${index} } from ${quotedPath(name, 'index.tsx')}\n`)
  const entries = names.map((name, index) => `{ ...view${index}, name: ${JSON.stringify(basename(name))} }`)
  const script = `${imports.join('')}export const featureViews = [${entries.join(', ')}]\n`
  const styles = having('style.css').map((name) => `@import ${quotedPath(name, 'style.css')};\n`)
  return {
    name: 'skein-feature-views',
    setup(build) {
      build.onLoad({ filter: /\/browser\/extension\/installed\.ts$/ }, () => ({ contents: script, loader: 'ts' }))
      build.onLoad({ filter: /\/browser\/style\/features\.css$/ }, () => ({ contents: styles.join(''), loader: 'css' }))
    },
  }
}
