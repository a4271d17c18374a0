import { expect, test } from 'bun:test'
import { readSource, sourceFiles } from './source-files.ts'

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

const handWritten = sourceFiles().filter((file) => !file.includes('/generated/'))

test('the top level holds what the architecture names, and nothing else', () => {
  const names = new Set(sourceFiles().map((file) => file.split('/')[0]!))
  expect([...names].sort()).toEqual(topLevel)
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
