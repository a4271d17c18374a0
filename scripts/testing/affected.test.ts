import { expect, test } from 'bun:test'
import { affectedTests, describeSelection } from './affected.ts'
import { dependencyGraph } from './dependencies.ts'

const check = 'test/checks/layout.test.ts'

/** Deleted files are empty. */
const sources: Record<string, string> = {
  [check]: '',
  'README.md': '',
  'docs/guide.md': '',
  'mesh/clock.ts': '',
  'mesh/shape.ts': '',
  'mesh/log.ts': "import { now } from './clock.ts'\nimport type { Shape } from './shape.ts'",
  'mesh/log.test.ts': "import { Log } from './log.ts'\n// Also see './store.ts' in import.meta.dir.",
  'mesh/store.ts': "startThread('mesh/view.worker.ts')",
  'mesh/view.worker.ts': "import rules from './rules.yaml' with { type: 'text' }",
  'mesh/rules.yaml': '',
  'mesh/store.test.ts': "const { Store } = await import('./store.ts')",
  'mesh/udx/index.cts': "require('./socket.ts')",
  'mesh/udx/socket.ts': '',
  'mesh/swarm.test.ts': "import Hyperswarm from 'hyperswarm'",
  'api/patch/patch.test.ts': "readFileSync(join(import.meta.dir, name + '.script'))",
  'api/patch/cases/merge.script': '',
  'api/crash.test.ts': "spawn([bun, join(import.meta.dir, 'test/writer.ts')])",
  'api/test/writer.ts': "import { write } from '../write.ts'",
  'api/write.ts': '',
  'agent/cel/cel.test.ts': "new URL('../../test/fixtures/cel/answers.gz', import.meta.url)",
  'agent/old.test.ts': "import { gone } from './deleted.ts'",
  'agent/deleted.ts': '',
  'agent/dashboard/page.css': '',
  'test/fixtures/cel/answers.gz': '',
  'test/fixtures/unknown.bin': '',
  'test/lab/lab.ts': "resolve(import.meta.dir, '../../dist/skein')",
  'test/cluster/join.test.ts': "import { Lab } from '../lab/lab.ts'",
  'test/cluster/readme.test.ts': "readFileSync(join(root, 'README.md'))",
}
const files = Object.keys(sources)
const tests = files.filter((file) => file.endsWith('.test.ts'))
const graph = dependencyGraph({ files, read: (file) => sources[file]!, workspaceEntries: ['mesh/udx/index.cts'] })
const selected = (...changed: string[]) => [...affectedTests(changed, tests, graph).keys()]
const cluster = 'test/cluster/join.test.ts'

test.each([
  ['a test', 'mesh/log.test.ts', ['mesh/log.test.ts']],
  ['an indirect import', 'mesh/clock.ts', ['mesh/log.test.ts', cluster]],
  ['a module of which only types are imported', 'mesh/shape.ts', [cluster]],
  ['text that a thread imports', 'mesh/rules.yaml', ['mesh/store.test.ts', cluster]],
  ['a workspace, which any package may import', 'mesh/udx/socket.ts', ['mesh/swarm.test.ts', cluster]],
  [
    'a data file with a computed name',
    'api/patch/cases/merge.script',
    ['api/patch/patch.test.ts', 'api/crash.test.ts', cluster],
  ],
  ['an import of a program that a test starts', 'api/write.ts', ['api/crash.test.ts', cluster]],
  ['a helper that is not in the executable', 'api/test/writer.ts', ['api/crash.test.ts']],
  ['a fixture in another folder', 'test/fixtures/cel/answers.gz', ['agent/cel/cel.test.ts']],
  ['a deleted file that is still imported', 'agent/deleted.ts', ['agent/old.test.ts', cluster]],
  ['a file that only the build reads', 'agent/dashboard/page.css', [cluster]],
  ['a document that a test reads', 'README.md', ['test/cluster/readme.test.ts']],
  ['any other document', 'docs/guide.md', []],
])('a change to %s selects the checks and the tests that use it', (_, file, expected) => {
  expect(selected(file)).toEqual([check, ...expected])
})

test.each(['package.json', 'mesh/udx/package.json', 'bun.lock', 'scripts/toolchain.sh', 'test/fixtures/unknown.bin'])(
  'a change to %s selects every test',
  (file) => expect(selected('docs/guide.md', file)).toEqual(tests),
)

test('no change selects nothing', () => expect(selected()).toEqual([]))

test('the reason is the shortest path from a test to a change', () => {
  expect(describeSelection(affectedTests(['mesh/clock.ts', 'api/crash.test.ts'], tests, graph))).toBe(
    `reads the whole repository:
  ${check}
uses mesh/log.ts -> mesh/clock.ts:
  mesh/log.test.ts
changed:
  api/crash.test.ts
uses test/lab/lab.ts -> dist/skein -> mesh/clock.ts:
  ${cluster}
`,
  )
})
