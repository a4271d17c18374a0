import { expect, test } from 'bun:test'
import { forbiddenArrows, readArrows } from './import-graph.ts'
import { areas, compiledPackages, importRules, testRules } from './import-rules.ts'
import { readSource, sourceFiles } from './source-files.ts'

const ofTests = /\.(test|long|bench)\.ts$|\/test\/|\/simulat(ion|or)\//

function check(file: string, source: string): string[] {
  const rules = ofTests.test(file) ? testRules : importRules
  return forbiddenArrows(readArrows(file, source), rules, areas)
}

test('imports go one way: agent -> api -> mesh/store, agent -> mesh', () => {
  const files = sourceFiles().filter((file) => /\.(tsx?|cts)$/.test(file) && !file.endsWith('.d.ts'))
  expect(files.length).toBeGreaterThan(50)
  expect(files.flatMap((file) => check(file, readSource(file)))).toEqual([])
})

test('the product imports the packages that are meant to be in it, and no tool of ours', () => {
  const { devDependencies } = JSON.parse(readSource('package.json')) as { devDependencies: Record<string, string> }
  const files = sourceFiles().filter(
    (file) => /^(?:agent|api|mesh)\/.*\.c?tsx?$/.test(file) && !ofTests.test(file) && !file.includes('/testing/'),
  )
  const packageOf = (target: string) => Object.keys(devDependencies).find((name) => `${target}/`.startsWith(`${name}/`))
  const arrows = files.flatMap((file) => readArrows(file, readSource(file)))
  const found = arrows.map(({ file, target }) => ({ file, name: packageOf(target) })).filter(({ name }) => name)
  expect(found.filter(({ name }) => !compiledPackages.includes(name!))).toEqual([])
  expect([...new Set(found.map(({ name }) => name))].sort()).toEqual(compiledPackages)
})

test('our stand-ins for packages are taken by all that ask for these', () => {
  const { workspaces } = JSON.parse(readSource('package.json')) as { workspaces: string[] }
  // `"DEPENDENT/NAME": ["NAME@VERSION"`, the dependent only where it has one of its own.
  const locked = [...readSource('bun.lock').matchAll(/^ {4}"([^"]+)": \["([^"]+)"/gm)]
  for (const folder of workspaces) {
    const { name } = JSON.parse(readSource(`${folder}/package.json`)) as { name: string }
    const resolved = locked.filter(([, path]) => `/${path}`.endsWith(`/${name}`)).map(([, , from]) => from)
    expect(resolved).toEqual([`${name}@workspace:${folder}`])
  }
})

test('a forbidden arrow names file and line', () => {
  const source =
    "import { readFileSync } from 'node:fs'\n\nimport type {\n  Store,\n} from '../../../mesh/store/store.ts'\n"
  expect(check('agent/control/scheduler/scheduler.ts', source)).toEqual([
    expect.stringContaining(
      'agent/control/scheduler/scheduler.ts:5 imports mesh/store/store.ts; agent/control may import mesh/logger, ',
    ),
  ])
})

test('every way of naming a module counts', () => {
  const forms = [
    "export { a } from '../../api/codec/printer/table.ts'",
    "export * from '../../api/codec/printer/table.ts'",
    "import '../../api/codec/printer/table.ts'",
    "const a = await import('../../api/codec/printer/table.ts')",
    "import a = require('../../api/codec/printer/table.ts')",
    "startThread('api/codec/table.worker.ts')",
  ]
  for (const form of forms) expect(check('mesh/log/log.ts', form)).toHaveLength(1)
})

test.each([
  ['data/history/view/index.tsx', '../../../operations/dashboard/browser/view-api.ts', true],
  ['data/history/view/index.tsx', '../shared/kinds.ts', true],
  ['data/history/view/index.tsx', '../../../operations/dashboard/browser/shell.tsx', false],
  ['data/history/view/index.tsx', '../start.ts', false],
  ['data/history/view/index.tsx', 'node:fs', false],
  ['data/history/shared/kinds.ts', '../start.ts', false],
  ['data/history/shared/kinds.ts', 'node:fs', false],
  ['operations/dashboard/browser/shell.tsx', '../../../data/history/view/index.tsx', false],
])('browser code: %s may import %s: %p', (file, target, isAllowed) => {
  expect(check(`agent/feature/${file}`, `import { a } from '${target}'`)).toHaveLength(isAllowed ? 0 : 1)
})

test.each(['cli', 'host', 'node'])("agent/%s imports no feature's internals", (folder) => {
  const problems = (file: string) => check(`agent/${folder}/a.ts`, `import '../feature/network/bgp/${file}'`).length
  expect(['feature.ts', 'index.ts', 'rpc.ts'].map(problems)).toEqual([0, 0, 1])
})

test('consensus may not even import a package', () => {
  expect(check('mesh/raft/raft.ts', "import { b } from './log.ts'\n")).toEqual([])
  expect(check('mesh/raft/raft.ts', "import b4a from 'b4a'\n")).toHaveLength(1)
  expect(check('mesh/raft/raft.ts', "import { c } from '../clock/clock.ts'\n")).toHaveLength(1)
})

test('api sees the Store interface only, its tests also the one in memory', () => {
  const source = "import { MemoryStore } from '../../mesh/store/test/memory.ts'\n"
  expect(check('api/resource/registry.ts', source)).toHaveLength(1)
  expect(check('api/resource/registry.test.ts', source)).toEqual([])
  expect(check('api/resource/registry.ts', "import type { Store } from '../../../mesh/store/store.ts'\n")).toEqual([])
})
