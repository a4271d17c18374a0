import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bundleDashboard } from './bundle.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-views-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** Bundles the dashboard with these files as its only features. */
async function bundleWith(files: Record<string, string>) {
  const features = mkdtempSync(join(directory, 'features-'))
  for (const [path, text] of Object.entries(files)) await Bun.write(join(features, path), text)
  return bundleDashboard(features)
}

async function textOf(bundle: Record<string, Blob>, prefix: string): Promise<string> {
  const files = Object.entries(bundle).filter(([name]) => name.startsWith(`${prefix}-`))
  const texts = files.map(async ([, file]) => new TextDecoder().decode(Bun.gunzipSync(await file.bytes())))
  return (await Promise.all(texts)).join('\n')
}

test("the features' views and styles are bundled in the order of their names, and lazy imports stay lazy", async () => {
  const bundle = await bundleWith({
    'access/zebra/view/index.tsx': "export const view = { page: { title: 'Zebra', load: () => import(`./large.ts`) } }",
    'access/zebra/view/large.ts': "export const text = 'loaded later'",
    'access/zebra/view/style.css': '.zebra { color: red }',
    'access/zebra/start.ts': "console.log('server code')",
    'data/ant/view/index.tsx': "export const view = { page: { title: 'Ant' } }",
    'data/ant/view/style.css': '.ant { color: blue }',
    'data/moth/view/index.tsx': 'export const view = {}',
  })
  const [main, parts] = [await textOf(bundle, 'main'), await textOf(bundle, 'part')]
  expect(main.match(/name:"(ant|moth|zebra)"/g)).toEqual(['name:"ant"', 'name:"moth"', 'name:"zebra"'])
  expect((await textOf(bundle, 'page')).match(/\.(ant|zebra)\b/g)).toEqual(['.ant', '.zebra'])
  expect([main.includes('loaded later'), parts.includes('loaded later')]).toEqual([false, true])
  expect((main + parts).includes('server code')).toBe(false)
})

test('a view that imports a style sheet fails the build', async () => {
  const files = {
    'data/ant/view/index.tsx': "import './own.css'; export const view = {}",
    'data/ant/view/own.css': 'a { top: 0 }',
  }
  expect(await bundleWith(files).catch(String)).toContain("use the feature's view/style.css")
})

test('the editor and the terminal are not in the first script', async () => {
  const bundle = await bundleDashboard()
  const [main, parts] = [await textOf(bundle, 'main'), await textOf(bundle, 'part')]
  for (const marker of ['cm-scroller', 'xterm-viewport']) {
    expect([main.includes(marker), parts.includes(marker)]).toEqual([false, true])
  }
})
