import { expect, test } from 'bun:test'
import { dirname } from 'node:path'
import { countTokens, literalSpreads } from './file-size.ts'
import { isOfTests, readSource, sourceFiles } from './source-files.ts'

const topLevel = [
  '.ci',
  '.github',
  '.gitignore',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'LICENSE',
  'NOTICE',
  'README.md',
  'SECURITY.md',
  'agent',
  'api',
  'biome.json',
  'bun.lock',
  'bunfig.toml',
  'docs',
  'mesh',
  'package.json',
  'scripts',
  'test',
  'tsconfig.json',
]

/** About 380 lines of source. Tests hold tables and manifests, which have more tokens to a line. */
const maxTokens = { source: 2500, test: 4000 }
const maxLinesOfOtherFiles = 400
const maxFilesInFolder = 25

const handWritten = sourceFiles().filter((file) => !file.includes('/generated/'))
const typeScript = handWritten.filter((file) => /\.(tsx?|cts)$/.test(file))
const isTest = (file: string) => isOfTests(file) || file.startsWith('test/')

test('the top level holds what the architecture names, and nothing else', () => {
  const names = new Set(sourceFiles().map((file) => file.split('/')[0]!))
  expect([...names].sort()).toEqual(topLevel)
})

test(`no source file has more than ${maxTokens.source} tokens, and no test more than ${maxTokens.test}`, () => {
  const large = typeScript.flatMap((file) => {
    const [source, limit] = [readSource(file), isTest(file) ? maxTokens.test : maxTokens.source]
    // Formatted code has more than two characters to a token, so short files need not be parsed.
    const tokens = source.length > 2 * limit ? countTokens(file, source) : 0
    return tokens > limit ? [`${file} has ${tokens} tokens: split it by concept`] : []
  })
  expect(large).toEqual([])
}, 120_000)

test('the token count does not depend on layout, comments or imports', () => {
  const plain = countTokens('a.ts', 'const a = { b: 1, c: [2, 3] }')
  expect(plain).toBe(14)
  expect(countTokens('a.ts', "import { x } from 'x'\n// Why.\nconst a = {\n  b: 1,\n  c: [\n2,\n3,\n],\n};")).toBe(
    plain,
  )
})

test('no literal is spread into another', () => {
  expect(literalSpreads('a.ts', 'f({ ...a, ...(b && { b }) }, ...[c].map(d))\nf({ ...{ a } })\nf([...[a]])')).toEqual([
    2, 3,
  ])
  const found = typeScript.flatMap((file) => literalSpreads(file, readSource(file)).map((line) => `${file}:${line}`))
  expect(found).toEqual([])
}, 120_000)

test(`no style sheet, script or protocol file has more than ${maxLinesOfOtherFiles} lines`, () => {
  const long = handWritten
    .filter((file) => /\.(css|sh|proto)$|^scripts\/[^./]+$/.test(file))
    .filter((file) => readSource(file).split('\n').length - 1 > maxLinesOfOtherFiles)
  expect(long).toEqual([])
})

test(`no folder has more than ${maxFilesInFolder} source files`, () => {
  const folders = Map.groupBy(
    typeScript.filter((file) => !isTest(file)),
    (file) => dirname(file),
  )
  const crowded = [...folders].filter(([, files]) => files.length > maxFilesInFolder)
  expect(crowded.map(([folder, files]) => `${folder} has ${files.length}`)).toEqual([])
})

test('every dependency is pinned exactly', () => {
  const { devDependencies } = JSON.parse(readSource('package.json')) as { devDependencies: Record<string, string> }
  const loose = Object.entries(devDependencies).filter(([, version]) => !/^\d+\.\d+\.\d+$/.test(version))
  expect(loose).toEqual([])
})

test('the repository names no registry, mirror or path of a machine', () => {
  const named = sourceFiles()
    .filter((file) => file !== 'test/checks/layout.test.ts' && !file.includes('/generated/'))
    .filter((file) =>
      /\/work\/(main|shared)|\/tmp\/skein\/|registry\.npmjs|deb\.debian\.org|ftp\.debian/.test(readSource(file)),
    )
  expect(named).toEqual([])
})

test('no stack trace or other source location has an absolute path', () => {
  const location = /(?:^|[\s('"`]|file:\/\/)\/[\w.@/-]+\.(?:[cm]?[jt]s|tsx|go):\d+/m
  expect(
    handWritten.flatMap((file) => location.exec(readSource(file))?.map((path) => `${file}: ${path}`) ?? []),
  ).toEqual([])
})

test("recorded output names no temporary or home directory, except the lab's own", () => {
  const recorded = handWritten.filter((file) => /\.(txt|log|jsonl?|snap|lock)$/.test(file))
  const directory = /(?<![\w.])\/(?:tmp\/(?!skein-lab-)|var\/tmp\/|home\/|Users\/|root\/\.|work\/)/
  expect(recorded.filter((file) => directory.test(readSource(file)))).toEqual([])
})
